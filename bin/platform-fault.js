// Says where the server runs. Plain CommonJS, because `npm start` asks before anything is installed or built.

/** DuckDB and LevelDB both come built for these. Windows cannot sync a folder, which every flush needs. */
const SYSTEMS = ['linux', 'darwin']
const PROCESSORS = ['x64', 'arm64']

/** Returns why the server does not run on this platform, or null. */
exports.platformFault = ({ platform, arch }) => {
  if (SYSTEMS.includes(platform) && PROCESSORS.includes(arch)) return null
  const name = platform === 'win32' ? 'Windows' : `${platform} on ${arch}`
  const wayOut = platform === 'win32' ? '; use WSL 2 or a container' : ''
  return `${name} is not supported: hyperbyte needs Linux or macOS on x64 or arm64${wayOut}`
}
