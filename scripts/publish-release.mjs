// `node scripts/publish-release.mjs TAG DIR`: publishes a release to each place that a variable names, and nowhere else. DIR has a folder for
// each architecture, with the files of release.mjs and release-images.mjs. It may be repeated after a failure. See docs/internals/releasing.md.
import { execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { ROOT } from './prepare.mjs'

const ARCHITECTURES = ['amd64', 'arm64']
/** npm is first, because nothing can test its login beforehand. If it refuses, no other place has got the release. */
const PLACES = {
  RELEASE_NPM_REGISTRY: publishPackage,
  RELEASE_IMAGE: publishImages,
  RELEASE_GITHUB_REPOSITORY: publishFiles,
}

const { version } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'))
const changelog = readFileSync(path.join(ROOT, 'CHANGELOG.md'), 'utf8')
const [tag, folder = '.'] = process.argv.slice(2)
const imagesOf = (architecture) => path.join(architecture, `images-${architecture}.tar`)
try {
  if (tag !== `v${version}`) throw new Error(`the tag is ${tag}, and package.json has the version ${version}`)
  checkImageSettings(process.env)
  process.chdir(folder)
  for (const architecture of ARCHITECTURES) {
    if (!existsSync(imagesOf(architecture))) throw new Error(`${imagesOf(architecture)} is missing`)
    run('sha256sum', ['--check', '--quiet', 'SHA256SUMS'], { cwd: architecture })
  }
  for (const [variable, publish] of Object.entries(PLACES)) {
    const place = process.env[variable]
    if (place) publish(place)
    console.log(place ? `published to ${place}` : `skipped: ${variable} is not set`)
  }
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
}

function checkImageSettings({ RELEASE_IMAGE, REGISTRY_USER, REGISTRY_PASSWORD }) {
  if (!RELEASE_IMAGE) return
  if (!/^[^/]*[.:]/.test(RELEASE_IMAGE)) throw new Error('RELEASE_IMAGE must begin with the host of its registry')
  if (!REGISTRY_USER || !REGISTRY_PASSWORD) throw new Error('set the secrets REGISTRY_USER and REGISTRY_PASSWORD')
}

function publishImages(repository) {
  const { REGISTRY_USER: user, REGISTRY_PASSWORD: input } = process.env
  run('docker', ['login', '--username', user, '--password-stdin', repository.split('/')[0]], { input })
  for (const architecture of ARCHITECTURES) run('docker', ['load', '--input', imagesOf(architecture)])
  for (const name of [version, `${version}-influxdb`]) {
    const parts = ARCHITECTURES.map((architecture) => `${name}-${architecture}`)
    for (const part of parts) {
      run('docker', ['tag', `hyperbyte:${part}`, `${repository}:${part}`])
      run('docker', ['push', `${repository}:${part}`])
    }
    run('docker', [
      'buildx',
      'imagetools',
      'create',
      '--tag',
      `${repository}:${name}`,
      ...parts.map((part) => `${repository}:${part}`),
    ])
  }
}

/** Without NPM_TOKEN, npm logs in by trusted publishing. It fills in the variable when it reads the file, so no token is written to the disk. */
function publishPackage(registry) {
  const { host, pathname } = new URL(registry)
  const login = `//${host}${pathname.replace(/\/?$/, '/')}:_authToken=\${NPM_TOKEN}\n`
  writeFileSync('npmrc', process.env.NPM_TOKEN ? login : '')
  const settings = ['--registry', registry, '--userconfig', 'npmrc']
  if (ask('npm', ['view', `hyperbyte@${version}`, 'version', ...settings]) === version)
    console.log(`${registry} has the version ${version} already`)
  else run('npm', ['publish', path.resolve(ARCHITECTURES[0], `hyperbyte-${version}.tgz`), ...settings])
}

/** Only the Debian packages differ between the architectures. */
function publishFiles(repository) {
  rmSync('files', { recursive: true, force: true })
  mkdirSync('files')
  for (const architecture of ARCHITECTURES.toReversed()) {
    const names = readdirSync(architecture).filter((name) => name !== 'SHA256SUMS' && !name.endsWith('.tar'))
    for (const name of names) copyFileSync(path.join(architecture, name), path.join('files', name))
  }
  writeFileSync('files/SHA256SUMS', run('sha256sum', readdirSync('files').sort(), { cwd: 'files' }))
  const notes = changelog.split(/^## .*\n/m)[1]
  const files = readdirSync('files').map((name) => path.join('files', name))
  const release = [tag, '--repo', repository]
  if (ask('gh', ['release', 'view', ...release, '--json', 'tagName', '--jq', '.tagName']) !== tag)
    run('gh', ['release', 'create', ...release, '--draft', '--verify-tag', '--title', version, '--notes-file', '-'], {
      input: notes,
    })
  run('gh', ['release', 'upload', ...release, '--clobber', ...files])
  run('gh', ['release', 'edit', ...release, '--draft=false'])
}

/** Returns the output, which is empty when the thing is not found. */
function ask(command, args) {
  return spawnSync(command, args, { encoding: 'utf8' }).stdout?.trim()
}

function run(command, args, options) {
  return execFileSync(command, args, { encoding: 'utf8', ...options })
}
