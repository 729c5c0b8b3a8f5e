/** How a command talks to its user around a REPAIR. The interactive shell has its own console; other commands use stdin and stderr. */

import { Flags } from '@oclif/core'
import { askOnTerminal, isTerminal } from '../confirm-destruction.ts'
import { log } from '../log/command-log.ts'
import type { ProgressStream } from '../progress/progress-reporter.ts'
import { runInterruptible } from '../run-interruptible.ts'

export interface RepairConsole {
  /** Gets the preview and the progress. Null: there is no terminal, or the user wants neither. */
  readonly screen: ProgressStream | null
  /** Throws unless the user agrees. Null: do not ask. */
  readonly confirm: ((question: string) => Promise<void>) | null
  /** Prints a line that also a script's user must see. */
  warn(line: string): void
  /** Ctrl-C aborts the signal. */
  interruptible<T>(run: (signal: AbortSignal) => Promise<T>): Promise<T>
}

export const repairFlags = {
  yes: Flags.boolean({
    char: 'y',
    summary: 'Run a REPAIR without asking for confirmation. The command asks only on a terminal.',
  }),
}

export interface RepairFlagValues {
  readonly yes: boolean
  readonly quiet: boolean
}

export function consoleOfProcess({ yes, quiet }: RepairFlagValues): RepairConsole {
  return {
    screen: isTerminal() && !(yes && quiet) ? process.stderr : null,
    confirm: isTerminal() && !yes ? askOnTerminal : null,
    warn: (line) => log.problem(line),
    interruptible: (run) => runInterruptible(() => null, run),
  }
}
