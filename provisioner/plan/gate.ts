/**
 * The shell script that runs before every start of the agent. It is shell because the new executable may be what fails. While a release is on trial, it counts
 * starts, and restores the previous executable after too many or when the new agent has marked itself bad. Before that, it runs `agent place` to install a
 * release that the mesh approved, which the running agent lacks the rights to do. It tolerates a power cut between any two commands.
 */
import { quoteWord } from '#core/terminal/quoting.ts';
import { dirname, join } from 'node:path/posix';
import { stateDir } from '#provisioner/target/paths.ts';

/**
 * The name of a file that exists while a new release is on trial. The agent deletes it on success, and appends `bad: …`
 * on failure.
 */
export const TRIAL_NAME = 'trial';
/**
 * The name of a file that exists while an approved release waits to be installed
 * (agent/features/maintenance/update/install/pushed.ts).
 */
export const PUSH_NAME = 'push';
/**
 * The name that the trial file gets when its release is rolled back, so that the restored agent can report the
 * rollback.
 */
export const RETURNED_NAME = 'returned';
/** How many times a new release may start while it is on trial. The next start restores the previous release. */
export const TRIAL_STARTS_MAX = 3;

/** Returns the path at which an update keeps the previous executable. */
export function previousPath(executable: string): string {
  return join(dirname(executable), '.robonet.previous');
}

/** Returns the shell script that runs before each start of the agent, as one line. */
export function gateScript(executable: string, stateDirectory = stateDir): string {
  const [trial, returned, push] = [TRIAL_NAME, RETURNED_NAME, PUSH_NAME].map((name) =>
    quoteWord(join(stateDirectory, name)),
  );
  const [current, previous] = [executable, previousPath(executable)].map(quoteWord);
  return [
    `[ ! -f ${push} ] || [ -f ${trial} ] || ${current} agent place`,
    `[ -f ${trial} ] || exit 0`,
    `echo start >>${trial} && ! grep -q ^bad ${trial} && [ $(grep -c ^start ${trial}) -le ${String(TRIAL_STARTS_MAX)} ] && exit 0`,
    `[ ! -f ${previous} ] || mv -f ${previous} ${current}`,
    `mv -f ${trial} ${returned}`,
    'sync',
  ].join('; ');
}
