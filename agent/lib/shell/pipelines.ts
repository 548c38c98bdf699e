/**
 * Makes a pipeline fail when any of its commands fails. `set -o pipefail` cannot do that: Debian 12's sh lacks it, and
 * it also fails `yes | head` and `grep x | wc -l`. Pure.
 *
 * The pipeline runs in a subshell, and so does each command before a `|`. When such a command fails, its EXIT trap
 * signals the pipeline's subshell, which fails once the whole pipeline has ended.
 */
import { Scanner } from './scanner.ts';
import { type Command, findPipelines, type Piece } from './syntax.ts';

/** The commands whose exit code 1 is an answer, such as "no line matches". */
const ANSWERS_WITH_1 = /(?:^|\/)(?:(?:z|xz|bz)?[ef]?grep|pgrep|pidof|rg|diff|cmp)$/;
/** The commands that only print what the shell knows. Some would print something else in a further subshell. */
const ONLY_PRINTS = /^(?:echo|printf|jobs|trap)$/;
/** Matches a script that decides by itself how its pipelines end. */
const DECIDES_ITSELF = /\b(?:pipefail|PIPESTATUS|lastpipe)\b/;
/** Matches a command that ends once it has read enough. */
const STOPS_READING = /^(?:head\b|[ef]?grep\s(?:.*\s)?(?:-[a-zA-Z]*[qm]|--quiet|--max-count))/;
const KILLED_BY_SIGPIPE = 141;

/** Fails unless SIGPIPE is ignored, in which case a command before `head` cannot be told from one that has failed. */
const IGNORES_SIGPIPE = '/bin/sh -c "kill -PIPE \\$\\$"';

/**
 * Succeeds if the rest of the pipeline has read enough and ended. curl and Python then exit with an error instead of
 * SIGPIPE. The test writes a line break, which is read only in a pipeline that fails.
 */
const READER_HAS_ENDED = '{ $ROBONET_MAY_STOP && ! /bin/sh -c echo 2>/dev/null; }';

/** Variables hold this code, not functions, so that a function of the script still works after `export -f`. */
const DEFINITIONS = [
  `ROBONET_PIPELINE='ROBONET_SHELL=$(exec /bin/sh -c "echo \\$PPID"); trap "exit \\$((\\$? ? \\$? : 1))" USR1'`,
  `ROBONET_CHECK='ROBONET_CODE=$?; case $ROBONET_CODE in 0|${String(KILLED_BY_SIGPIPE)}|$ROBONET_ANSWER) ;; *) ${IGNORES_SIGPIPE} || ${READER_HAS_ENDED} || { echo "a command before | exited with $ROBONET_CODE" >&2; kill -USR1 $ROBONET_SHELL; };; esac'`,
].join('; ');

/** Returns a script for sh or bash with the checks added. */
export function withCheckedPipelines(script: string): string {
  const scanner = new Scanner(script, true);
  scanner.lists.push(scanner.commands(''));
  checkPipelines(script, scanner.lists, scanner.output);
  return scanner.output.join('');
}

/**
 * Adds the checks to `output`, which has the text that replaces each character of `script`. `lists` has the pieces of
 * the script and of each `$(…)`. No line is added, so that the shell's messages keep their line numbers.
 */
export function checkPipelines(script: string, lists: readonly (readonly Piece[])[], output: string[]): void {
  if (DECIDES_ITSELF.test(script)) return;
  const enclose = ({ from, to }: Pick<Command, 'from' | 'to'>, setUp: string): void => {
    output[from] = ` ( ${setUp}; ${output[from] ?? ''}`;
    output[to - 1] = `${output[to - 1] ?? ''} )`;
  };
  let hasChecks = false;
  for (const { commands, from, to } of lists.flatMap((pieces) => findPipelines(script, pieces))) {
    const checked = commands.slice(0, -1).filter(({ name }) => !ONLY_PRINTS.test(name));
    // The checks would replace the exit code of the command before the pipeline.
    const readsExitCode = commands.some(
      (command) => command.isSimple && script.slice(command.from, command.to).includes('$?'),
    );
    if (checked.length === 0 || readsExitCode) continue;
    for (const command of checked) {
      const answer = ANSWERS_WITH_1.test(command.name) ? 1 : 0;
      const mayStop = commands.some(
        (later) => later.from > command.from && STOPS_READING.test(script.slice(later.from, later.to)),
      );
      enclose(
        command,
        `ROBONET_ANSWER=${String(answer)} ROBONET_MAY_STOP=${String(mayStop)}; trap "\${ROBONET_CHECK-}" EXIT`,
      );
    }
    enclose({ from, to }, 'eval "${ROBONET_PIPELINE-}"');
    hasChecks = true;
  }
  if (hasChecks) output[0] = `${DEFINITIONS}; ${output[0] ?? ''}`;
}
