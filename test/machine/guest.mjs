// A QEMU guest with a fresh disk. It has no network card: the host passes scripts and files through a shared folder.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ROOT } from '../../scripts/prepare.mjs'
import { FOLDER, make } from './artifacts.mjs'

const WAIT_MS_MAX = 2 * 3_600_000
/** Without address randomisation, the emulator can reuse the code that it has translated for an earlier process. */
const KERNEL_FLAGS =
  'root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps nokaslr nowatchdog cryptomgr.notests init_on_alloc=0 audit=0 fsck.mode=skip'

export class Guest {
  #name
  #folder
  #qemu = null
  #jobCount = 0

  /** `name` is that of the scenario, and of its shell file in this folder. */
  constructor(name) {
    this.#name = name
    this.#folder = path.join(FOLDER, `guest-${name}`)
    this.jobs = path.join(this.#folder, 'jobs')
    fs.rmSync(this.#folder, { recursive: true, force: true })
    fs.mkdirSync(this.jobs, { recursive: true })
    execFileSync('cp', ['--sparse=always', path.join(make('system'), 'disk.img'), this.#folder])
  }

  /** With `isClockSlow`, each instruction takes a nanosecond of the guest's time. So the timeouts of a cluster hold on any host. */
  boot({ isClockSlow = false, processor = 'Haswell-noTSX' } = {}) {
    const share = (tag, folder) => `local,mount_tag=${tag},path=${folder},security_model=none,multidevs=remap`
    const args = [
      `-accel tcg,thread=single,tb-size=2048 -cpu ${processor} -m 6144 -nic none -display none -monitor none`.split(
        ' ',
      ),
      '-serial file:console.log -drive file=disk.img,format=raw,if=virtio -device virtio-rng-pci'.split(' '),
      isClockSlow ? ['-icount', 'shift=0'] : [],
      ['-kernel', '../system/vmlinuz', '-initrd', '../system/initrd.img', '-append', KERNEL_FLAGS],
      ['-virtfs', share('jobs', 'jobs'), '-virtfs', `${share('project', ROOT)},readonly=on`],
    ]
    this.#qemu = spawn('qemu-system-x86_64', args.flat(), { cwd: this.#folder, stdio: 'inherit' })
  }

  /** Calls a function of the scenario's shell file as soon as the guest has booted, and prints its output. */
  async run(call) {
    const job = path.join(this.jobs, String(++this.#jobCount))
    const sources = ['steps', this.#name].map((name) => `. /project/test/machine/${name}.sh\n`)
    fs.writeFileSync(job, `${sources.join('')}${call}\n`)
    fs.renameSync(job, `${job}.sh`)
    let printed = 0
    let status = ''
    await this.waitUntil(() => {
      status = this.read(`${job}.status`)
      const output = this.read(`${job}.out`)
      process.stdout.write(output.slice(printed))
      printed = output.length
      return status !== ''
    })
    if (Number(status) !== 0) throw new Error(`${this.#name} failed in ${call}`)
  }

  /** Returns a file of the guest's /jobs, or ''. */
  read(name) {
    const file = path.resolve(this.jobs, name)
    return fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : ''
  }

  async waitUntil(isDone) {
    const deadlineMs = performance.now() + WAIT_MS_MAX
    while (!isDone()) {
      if (!this.#isRunning || performance.now() > deadlineMs)
        throw new Error(`the guest has ended or hangs; see ${this.#folder}/console.log`)
      await sleep(250)
    }
  }

  async reboot(options) {
    await this.run('systemd-run --quiet --on-active=3 --timer-property=AccuracySec=1 systemctl poweroff')
    await this.waitUntil(() => !this.#isRunning)
    this.boot(options)
  }

  /** The guest loses its page cache. Writes that have reached the virtual disk stay. */
  async cutPower() {
    if (!this.#isRunning) return
    this.#qemu.kill('SIGKILL')
    await once(this.#qemu, 'exit')
  }

  /** The logs stay. */
  async remove() {
    await this.cutPower()
    fs.rmSync(path.join(this.#folder, 'disk.img'))
  }

  get #isRunning() {
    return this.#qemu?.exitCode === null && this.#qemu.signalCode === null
  }
}
