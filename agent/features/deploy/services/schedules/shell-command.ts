/** Makes a scheduled script fail if any of its commands does, also in a pipeline. Pure. */
import { basename } from 'node:path/posix';

const STRICT = ['-e', '-o', 'pipefail', '-c'];
/** Older versions of dash lack `pipefail`. */
const FIND_SHELL = `if (set -o pipefail) 2>/dev/null; then exec sh ${STRICT.join(' ')} "$@"; fi
if command -v bash >/dev/null; then exec bash ${STRICT.join(' ')} "$@"; fi`;
const REFUSE = `echo 'the shell of this image cannot tell whether a pipeline has failed; write to a file instead of a pipe' >&2
exit 126`;

/** Matches `sh -c '…'` and `bash -c "…"` with nothing after them. */
const SHELL_CALL = /^\s*(\S*sh)\s+(-[elu]*c)\s+(?:'([^']*)'|"((?:[^"\\]|\\.)*)")\s*$/s;

/** Returns the words of a script that only calls another shell, which would not inherit the options. */
function shellCallIn(script: string): readonly string[] | undefined {
  const [, program, option = '', single, double = ''] = SHELL_CALL.exec(script) ?? [];
  return program === undefined ? undefined : [program, option, single ?? double.replace(/\\(["\\$`])/g, '$1')];
}

const hasPipeline = (script: string): boolean => /(?<!\|)\|(?!\|)/.test(script.replace(/\\.|'[^']*'/gs, ''));

/** Returns the program and arguments for a script, or for words, which may themselves call a shell with a script. */
export function strictCommand(command: string | readonly string[]): readonly string[] {
  if (typeof command === 'string') return strictCommand(shellCallIn(command) ?? ['sh', '-c', command]);
  const [program = '', option = '', script, ...rest] = command;
  const shell = basename(program);
  if (script === undefined || !/^-[elu]*c$/.test(option)) return command;
  if (shell === 'bash') return [program, '-e', '-o', 'pipefail', option, script, ...rest];
  if (!['sh', 'ash', 'dash'].includes(shell)) return command;
  const fallback = hasPipeline(script) ? REFUSE : 'exec sh -e -c "$@"';
  return [program, option, `${FIND_SHELL}\n${fallback}`, shell, script, ...rest];
}
