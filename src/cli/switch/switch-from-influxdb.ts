/**
 * Prepares the data directory for `serve --from-influxdb`, before the server opens it. A new directory gets a verified copy of
 * InfluxDB's files, or the first databases and users if there are none. A finished one is left as it is.
 *
 * The engine's lock guards the work. Unlike the lock file of a backfill, it ends with a killed container.
 *
 * The image calls it from `image/start-image.ts`. `version2-setup.ts` makes the first setup of version 2.
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { listUsers } from '../../client/list-schema.ts'
import { columnOf, runStatement } from '../../client/run-statement.ts'
import { faultsOfInherited } from '../../config/inputs/load-inputs.ts'
import type { LoadedConfig } from '../../config/loaded-config.ts'
import type { ConfigValues } from '../../config/option-table.ts'
import { DirectoryTarget } from '../../daemon/directory-target.ts'
import { toEngineOptions } from '../../daemon/engine-options.ts'
import { refuseForeignDirectory } from '../../daemon/foreign-directory.ts'
import { quoteName } from '../../engine/client.ts'
import { type Engine, isSetupAllowed, makePrivateDirectory, unfinishedSwitch } from '../../engine/index.ts'
import { checkPort } from '../../operations/doctor/check-surroundings.ts'
import type { InfluxFiles, InfluxPlace } from '../../operations/influx-files/influx-files.ts'
import { fingerprintOf, userStates } from '../../operations/switch/source-state.ts'
import {
  isFirstStart,
  isSwitched,
  markUnfinished,
  progressFolderOf,
  readFingerprint,
  readRecord,
  refuseEarlierStage,
  type SwitchRecord,
  saveFingerprint,
  saveRecord,
} from '../../operations/switch/switch-record.ts'
import { OperationError } from '../failure/operation-error.ts'
import { withFreeSpace } from '../failure/with-free-space.ts'
import { log } from '../log/command-log.ts'
import { STDERR_LOG } from '../open-target.ts'
import { ProgressReporter } from '../progress/progress-reporter.ts'
import { resumeCommand } from '../resume-command.ts'
import { runInterruptible } from '../run-interruptible.ts'
import { type Copied, copyAndVerify, rehearseCopy } from './copy-and-verify.ts'
import { findSource, type SwitchSource } from './find-source.ts'
import { planSetup, runSetup } from './first-setup.ts'
import { INIT } from './init-variables.ts'
import { localUrlOf } from './local-url.ts'
import { checkUpgrade } from './locate-version1.ts'
import { lossesOf, notesOf, refuseLosses } from './losses.ts'
import { Obstacles } from './obstacles.ts'
import { refuseSmallDisk } from './refuse-small-disk.ts'
import { planVersion2Setup, runVersion2Setup } from './version2-setup.ts'
import { backupPortProblems, findTemporaryDirectory } from './watch-switch.ts'

export interface SwitchCall {
  readonly influxDir: string
  /** Absent: the folder of the official image, if it exists. */
  readonly initDir: string | undefined
  readonly accepted: 'losses' | 'existing-data' | undefined
  /** Rehearses the copy in a temporary folder, and leaves the data directory as it is. */
  readonly isCheck: boolean
  /** The faults of the configuration. A first start lists them with its other obstacles. */
  readonly faults: readonly string[]
}

/** In place of a fingerprint. No files have it. */
const CHANGED_COPY = 'changed'

type Fill = (target: DirectoryTarget, reporter: ProgressReporter, signal: AbortSignal) => Promise<Copied>

/** Resolves with warnings for the log when the directory may be served. */
export async function switchFromInfluxdb(config: LoadedConfig, call: SwitchCall): Promise<string[]> {
  const { values, inputs } = config
  const dataDir = resolve(values['data.dir'])
  const find = () => findSource({ influxDir: resolve(call.influxDir), dataDir }, config)
  if (!(await isFirstStart(dataDir))) {
    new Obstacles(call.faults).refuse()
    await refuseForeignDirectory(dataDir)
    if (!isSwitched(dataDir)) return await keepExisting(dataDir, await find(), call)
    // After the switch, InfluxDB's files may be gone or unreadable.
    return await checkLaterStart(dataDir, await find().catch(() => null), call)
  }
  refuseEarlierStage(dataDir)
  const temporary = findTemporaryDirectory(config, call.influxDir).map(({ text, hint }) => `${text}; ${hint}`)
  const obstacles = new Obstacles([...call.faults, ...faultsOfInherited(inputs), ...temporary])
  if (unfinishedSwitch(dataDir) === null) await obstacles.attempt(() => refuseForeignDirectory(dataDir))
  const source = await obstacles.attempt(find)
  await obstacles.attempt(() => refuseSharedStorage(values))
  const files = source?.files
  if (files && call.accepted !== 'losses') await obstacles.attempt(() => refuseLosses(lossesOf(files), 'partial'))
  if (files) await obstacles.attempt(() => refuseSmallDisk(dataDir, files))
  if (files) await obstacles.attempt(() => refuseDefaultAddress(config))
  if (files?.version2) await obstacles.attempt(() => requireAdmin(files, values))
  const fill = source && (await obstacles.attempt(() => planFill(dataDir, source, config, call)))
  obstacles.refuse()
  let ofCopy: string[] = []
  if (!call.isCheck) {
    if (files) await refuseTakenPort(values)
    await fillDirectory(dataDir, source!, config, fill!, call).catch((error) => {
      throw withFreeSpace(error, [dataDir])
    })
  } else if (files) ofCopy = await rehearse({ place: source.place, files }, values, call)
  // A server logs this problem by itself.
  const ofPort = call.isCheck ? backupPortProblems(config).map(({ text, hint }) => `${text}; ${hint}`) : []
  // The copy prints these by itself.
  const ofPlan = call.isCheck && files?.version2 ? files.warnings : []
  return [...new Set([...(files ? notesOf(files) : []), ...ofPlan, ...ofCopy, ...ofPort])]
}

async function rehearse(
  source: { readonly place: InfluxPlace; readonly files: InfluxFiles },
  values: ConfigValues,
  { accepted }: SwitchCall,
): Promise<string[]> {
  log.info(`a start would copy InfluxDB ${source.files.version2 ? 2 : 1}.x from ${source.place.path}`)
  const folder = await mkdtemp(join(tmpdir(), 'hyperbyte-check-'))
  const reporter = ProgressReporter.fromFlags({ progress: 'auto', quiet: false })
  const run = async (signal: AbortSignal) => {
    const target = await openForCopy({ ...values, 'data.dir': join(folder, 'data') })
    try {
      if (source.files.version2) await becomeVersion2(target, source.files.version2)
      const areLossesAccepted = accepted === 'losses'
      return await rehearseCopy({ ...source, target, stateDir: folder, areLossesAccepted, reporter, signal })
    } finally {
      await target.close()
    }
  }
  try {
    return await runInterruptible(() => null, run)
  } catch (error) {
    throw withFreeSpace(error, [folder])
  } finally {
    reporter.finish()
    await rm(folder, { recursive: true, force: true })
  }
}

/** An operator who has corrected a wrong path or mount must not believe that these files were copied. */
async function checkLaterStart(dataDir: string, source: SwitchSource | null, call: SwitchCall): Promise<string[]> {
  // `checkSwitch` reports a record that cannot be read.
  const record = await readRecord(dataDir).catch(() => null)
  if (source?.files && record?.hadNoFiles) return await keepExisting(dataDir, source, call, record)
  if (!source?.files || !record?.shards || record.place.path === source.place.path) return []
  return [
    `nothing is copied from ${source.place.path}, because ${dataDir} is a copy of ${record.place.path}; if these are other files, name a new directory with --data-dir`,
  ]
}

async function keepExisting(
  dataDir: string,
  { place, files, isVersion2, isUpgrade }: SwitchSource,
  call: SwitchCall,
  { openInputs = [], ignoresVersion1 }: Partial<SwitchRecord> = {},
): Promise<string[]> {
  if (files === null) return []
  if (call.accepted !== 'existing-data') {
    throw new OperationError(
      `${dataDir} already has a database, and --from-influxdb copies only into a new directory`,
      {
        exit: 'conflict',
        hint: 'name a new one with --data-dir. To serve this one without a copy, as after a restore or a backfill, start once with --accept existing-data (HYPERBYTE_ACCEPT=existing-data)',
      },
    )
  }
  if (!call.isCheck)
    await saveRecord(dataDir, { place, shards: null, openInputs, isVersion2, isUpgrade, ignoresVersion1 })
  return [`nothing is copied from ${place.path}, because ${dataDir} already has a database`]
}

/** Collectors on other machines would lose their server, behind a local health check that passes. */
function refuseDefaultAddress({ origins, values, version2 }: LoadedConfig): void {
  if (origins['http.bind-address'].kind !== 'default') return
  const consent = values['http.auth-enabled'] || values['http.insecure'] ? '' : ' and `insecure = true`'
  const forAll = version2 ? '--bind :8086' : `\`bind-address = ":8086"\`${consent} to [http]`
  throw new OperationError(
    'no address is set: influxd then accepts connections from all machines, but this server only from its own machine',
    {
      exit: 'usage',
      hint: `for all machines, add ${forAll}; for this one only, add --bind 127.0.0.1:8086`,
    },
  )
}

/** Otherwise any client could become the first admin, and read the copy. */
function requireAdmin({ users }: InfluxFiles, values: ConfigValues): void {
  const name = values['http.admin-user']
  if (
    users.some(({ isAdmin }) => isAdmin) ||
    (values['http.admin-password'] !== '' && users.every((user) => user.name !== name))
  )
    return
  throw new OperationError('the copy would have no admin, because no active user owns all organizations', {
    exit: 'usage',
    hint: 'set HYPERBYTE_HTTP_ADMIN_USER to a new name, and HYPERBYTE_HTTP_ADMIN_PASSWORD',
  })
}

function refuseSharedStorage(values: ConfigValues): void {
  if (values['storage.engine'] === 'clickhouse') {
    throw new OperationError('--from-influxdb does not work with ClickHouse', {
      exit: 'usage',
      hint: 'start the server without it, and copy with hyperbyte backfill run --source DIR --to URL --users',
    })
  }
  if (values['cluster.join'].length > 0) {
    throw new OperationError('--from-influxdb does not work on a node that joins a cluster', {
      exit: 'usage',
      hint: 'use it on the first node, without --join; the other nodes get the data from that one',
    })
  }
}

/** An influxd that still listens would accept points after the copy, and no later start would copy them. */
async function refuseTakenPort(values: ConfigValues): Promise<void> {
  const { state, text } = await checkPort(values['http.bind-address'], values['http.https-enabled'])
  if (state === 'ok') return
  throw new OperationError(`nothing is copied, because the server could not listen afterwards: ${text}`, {
    exit: 'failed',
    hint: 'if InfluxDB still runs, stop it first; otherwise choose another address with --bind',
  })
}

async function planFill(dataDir: string, source: SwitchSource, config: LoadedConfig, call: SwitchCall): Promise<Fill> {
  const { place, files, isVersion2, isUpgrade } = source
  if (isUpgrade) checkUpgrade(source, call.influxDir, config)
  if (files === null && (await readFingerprint(dataDir)) !== null) {
    throw new OperationError(`the copy is unfinished, and ${place.path} no longer has InfluxDB's files`, {
      exit: 'missing',
      hint: `put them back, or remove ${dataDir} to start without data`,
    })
  }
  if (files !== null) {
    const copy = planCopy(dataDir, { place, files }, config.values, call)
    if (!isUpgrade) return copy
    const setup = planVersion2Setup(process.env, call.initDir)!
    return async (target, reporter, signal) => {
      const copied = await copy(target, reporter, signal)
      // The setup and its scripts change the copy, so a later start must not resume it.
      await saveFingerprint(dataDir, CHANGED_COPY)
      await runVersion2Setup(setup, { engine: target.engine, config, reporter, signal })
      return copied
    }
  }
  if (isVersion2) {
    const setup = planVersion2Setup(process.env, call.initDir)
    return async (target, reporter, signal) => {
      const { engine } = target
      reporter.warn(`${call.influxDir} has no data of InfluxDB, so the server starts empty`)
      if (setup === null) await leaveSetupToClient(engine, dataDir)
      else {
        await dropEverything(target)
        await runVersion2Setup(setup, { engine, config, reporter, signal })
      }
      return { shards: {} }
    }
  }
  const setup = planSetup(process.env, { initDir: call.initDir, isAuthEnabled: config.values['http.auth-enabled'] })
  return async (target, reporter, signal) => {
    reporter.warn(`${place.path} has no files of InfluxDB, so the server starts without its data`)
    await dropEverything(target)
    await runSetup(target, setup, signal)
    for (const warning of setup.warnings) reporter.warn(warning)
    return { shards: {} }
  }
}

/** A client could not repeat a setup that an earlier start has begun. */
async function leaveSetupToClient(engine: Engine, dataDir: string): Promise<void> {
  if (isSetupAllowed(engine.catalog.meta)) return await engine.applyMeta({ kind: 'become-version-2', organization: '' })
  throw new OperationError(`an earlier start has begun to set up ${dataDir}, and ${INIT}MODE is no longer set`, {
    exit: 'conflict',
    hint: 'set it again, or remove that directory',
  })
}

function planCopy(
  dataDir: string,
  { place, files }: { readonly place: InfluxPlace; readonly files: InfluxFiles },
  values: ConfigValues,
  call: SwitchCall,
): Fill {
  const areLossesAccepted = call.accepted === 'losses'
  return async (target, reporter, signal) => {
    const [earlier, present] = [await readFingerprint(dataDir), fingerprintOf(files)]
    const stateDir = progressFolderOf(dataDir)
    // A backfill only adds, so resuming would keep deleted points and old passwords.
    if (earlier !== present) {
      if (earlier !== null && earlier !== CHANGED_COPY)
        reporter.warn("InfluxDB's files have changed since the last attempt, so the copy starts again")
      await rm(stateDir, { recursive: true, force: true })
      await dropEverything(target)
      await saveFingerprint(dataDir, present)
    }
    if (files.users.length > 0 && !values['http.auth-enabled']) {
      reporter.warn('InfluxDB has users, but authentication is off here; pass its --config, or set http.auth-enabled')
    }
    if (files.version2) await becomeVersion2(target, files.version2)
    reporter.note(`${earlier === present ? 'resuming' : 'starting'} the copy of ${place.path} into ${dataDir}`)
    return await copyAndVerify({ place, files, target, stateDir, areLossesAccepted, reporter, signal })
  }
}

/** A resumed copy repeats this step. */
async function becomeVersion2(
  { engine }: DirectoryTarget,
  { organization = '', telegrafs = [] }: NonNullable<InfluxFiles['version2']>,
): Promise<void> {
  await engine.applyMeta({ kind: 'become-version-2', organization })
  const present = new Set(engine.catalog.meta.telegrafs?.map(({ id }) => id))
  for (const telegraf of telegrafs)
    if (!present.has(telegraf.id)) await engine.applyMeta({ kind: 'create-telegraf', telegraf })
}

async function fillDirectory(
  dataDir: string,
  { place, files, isVersion2, isUpgrade }: SwitchSource,
  { values, openInputs = [], openBackupPort, version2 }: LoadedConfig,
  fill: Fill,
  { accepted }: SwitchCall,
): Promise<void> {
  process.umask(0o777 & ~(await makePrivateDirectory(dataDir)).directory)
  await markUnfinished(dataDir)
  const target = await openForCopy({ ...values, 'data.dir': dataDir })
  const reporter = ProgressReporter.fromFlags({ progress: 'auto', quiet: false })
  try {
    // Another process may have finished before this one got the lock.
    if (isSwitched(dataDir)) return
    const resume = () => resumeCommand(process.argv.slice(2))
    await runInterruptible(resume, async (signal) => {
      const copied = await fill(target, reporter, signal)
      await target.flush()
      await saveRecord(dataDir, {
        place,
        isVersion2,
        isUpgrade,
        ignoresVersion1: version2?.ignoresVersion1,
        hadNoFiles: files === null,
        users: files === null ? {} : userStates(files),
        openInputs,
        openBackupPort,
        url: localUrlOf(values),
        areLossesAccepted: accepted === 'losses',
        finishedAtMs: Date.now(),
        ...copied,
      })
      signal.throwIfAborted()
    })
  } finally {
    reporter.finish()
    await target.close()
  }
}

/** The copy bypasses the WAL, and takes all series that InfluxDB has. Tiering and the change feed begin with the server. */
function openForCopy(values: ConfigValues): Promise<DirectoryTarget> {
  const { tier: _tier, changeFeed: _feed, ...options } = toEngineOptions(values, STDERR_LOG)
  const limits = { maxSeriesPerDatabase: 0, maxValuesPerTag: 0, maxMeasurementsPerDatabase: 0 }
  return DirectoryTarget.openUnchecked({ ...options, ...limits, durability: 'none' })
}

async function dropEverything(target: DirectoryTarget): Promise<void> {
  const { engine } = target
  for (const { id } of engine.catalog.meta.tasks ?? []) await engine.applyMeta({ kind: 'drop-task', id })
  for (const { id } of engine.catalog.meta.telegrafs ?? []) await engine.applyMeta({ kind: 'drop-telegraf', id })
  for (const { name } of engine.catalog.meta.tokens ?? []) await engine.applyMeta({ kind: 'revoke-token', name })
  for (const name of columnOf(await runStatement(target, 'SHOW DATABASES'), 'name')) {
    await runStatement(target, `DROP DATABASE ${quoteName(String(name))}`)
  }
  for (const name of await listUsers(target)) await runStatement(target, `DROP USER ${quoteName(name)}`)
  await target.flush()
}
