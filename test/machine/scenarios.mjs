// The host's side of each scenario: its inputs, its boots, and the order of the functions in its shell file.
import { buildRelease } from '../../scripts/build-release.mjs'
import { make } from './artifacts.mjs'

const LAST_RELEASE = 'ec1af1f6'
/** Release 0.8.0. Users without AVX2 had to stay there, because 0.9.0 needs it. */
const RELEASE_WITHOUT_AVX2 = 'a592d86e'
const POWER_CUTS = 5

export const SCENARIOS = {
  async package(guest) {
    make('package')
    make('released', buildRelease(LAST_RELEASE))
    guest.boot()
    await guest.run('upgrade; reload_during_start; restore_from_home')
    await guest.reboot()
    await guest.run('serve_after_boot')
    const acknowledged = () => guest.read('acknowledged').split('\n').length
    for (let cut = 1; cut <= POWER_CUTS; cut++) {
      const wanted = acknowledged() + 40 * cut
      await guest.run(`start_writer ${cut}`)
      await guest.waitUntil(() => acknowledged() > wanted)
      await guest.cutPower()
      guest.boot()
      await guest.run('audit_writes')
    }
  },

  async processor(guest) {
    make('package')
    make('released', buildRelease(RELEASE_WITHOUT_AVX2))
    guest.boot({ processor: 'qemu64' })
    await guest.run('refuse_processor')
    await guest.reboot({ processor: 'Nehalem' })
    await guest.run('install_without_avx2; query_without_avx2; copy_without_avx2')
    await guest.reboot()
    await guest.run('supervise_sql')
  },

  async switch(guest) {
    make('package')
    guest.boot()
    await guest.run('switch_and_purge')
    await guest.reboot()
    await guest.run('serve_without_influxdb')
  },

  async influxdb(guest) {
    makeImages()
    make('compose')
    guest.boot()
    await guest.run('load_image influxdb; stop_during_start hyperbyte:influxdb')
    await guest.run('use_influxdb; replace_influxdb; wrap_entry; separate_mounts')
    await guest.run('replace_influxdb2')
  },

  async compose(guest) {
    makeImages()
    make('compose')
    make('fleet')
    guest.boot({ isClockSlow: true })
    await guest.run('load_image default; compose_cluster')
    await guest.run('limit_memory')
  },

  async build(guest) {
    make('base')
    make('npm_cache')
    guest.boot()
    await guest.run('build_images')
  },

  async kubernetes(guest) {
    makeImages()
    make('pause')
    make('kubernetes')
    guest.boot({ isClockSlow: true })
    for (const call of ['start_kubernetes', 'form_cluster', 'replace_pod', 'roll_update']) await guest.run(call)
  },
}

function makeImages() {
  for (const name of ['base', 'npm_cache', 'images']) make(name)
}
