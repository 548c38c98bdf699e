/** Makes a scheduled script fail if any of its commands does. Pipelines follow the same rule as in a workflow. Pure. */
import { basename } from 'node:path/posix';
import { withCheckedPipelines } from '#agent/lib/shell/pipelines.ts';

/** Prefers bash to an sh that lacks `set -o pipefail`, as Debian 12's does, because many scripts begin with that. */
const FIND_SHELL = `if ! (set -o pipefail) 2>/dev/null && command -v bash >/dev/null; then exec bash -e -c "$@"; fi
exec sh -e -c "$@"`;

/** Matches `sh -c '…'` and `bash -c "…"` with nothing after them. */
const SHELL_CALL = /^\s*(\S*sh)\s+(-[elu]*c)\s+(?:'([^']*)'|"((?:[^"\\]|\\.)*)")\s*$/s;

/** Returns the words of a script that only calls another shell, which would not inherit the options. */
function shellCallIn(script: string): readonly string[] | undefined {
  const [, program, option = '', single, double = ''] = SHELL_CALL.exec(script) ?? [];
  return program === undefined ? undefined : [program, option, single ?? double.replace(/\\(["\\$`])/g, '$1')];
}

/** Returns the program and arguments for a script, or for words, which may themselves call a shell with a script. */
export function strictCommand(command: string | readonly string[]): readonly string[] {
  if (typeof command === 'string') return strictCommand(shellCallIn(command) ?? ['sh', '-c', command]);
  const [program = '', option = '', script, ...rest] = command;
  const shell = basename(program);
  if (script === undefined || !/^-[elu]*c$/.test(option)) return command;
  if (shell === 'bash') return [program, '-e', option, withCheckedPipelines(script), ...rest];
  if (!['sh', 'ash', 'dash'].includes(shell)) return command;
  return [program, option, FIND_SHELL, shell, withCheckedPipelines(script), ...rest];
}
