/**
 * What stands before every start of the agent while a new release is on trial: a few words of shell, because the new executable may be the thing
 * that does not run. It counts the starts, and puts the previous executable back when there were too many, or when the new agent itself said that it
 * cannot do its work. Before that, it has the agent's own program put a release in place that the mesh has ordered: the agent may not. Power may fail between any two of its
 * commands. Pure: text only.
 */
import { dirname, join } from 'node:path/posix';
import { stateDir } from '#provisioner/target/paths.ts';

/** There while a release is on trial. The agent deletes it when all is well, and adds a line `bad: …` when not. */
export const TRIAL_NAME = 'trial';
/** There while a release that the mesh has ordered waits to be put in place (agent/features/update/pushed.ts). */
export const PUSH_NAME = 'push';
/** The trial of a release that was taken back, for the previous agent to tell. */
export const RETURNED_NAME = 'returned';
/** Starts of a new release that has not proved itself; the next one is the previous release's. */
export const TRIAL_STARTS_MAX = 3;

/** Where the executable that was replaced is kept. */
export function previousPath(executable: string): string {
  return join(dirname(executable), '.robonet.previous');
}

/** The shell commands, on one line. */
export function gateScript(executable: string, stateDirectory = stateDir): string {
  const [trial, returned, push] = [TRIAL_NAME, RETURNED_NAME, PUSH_NAME].map((name) => word(join(stateDirectory, name)));
  const [current, previous] = [executable, previousPath(executable)].map(word);
  return [
    `[ ! -f ${push} ] || [ -f ${trial} ] || ${current} agent place`,
    `[ -f ${trial} ] || exit 0`,
    `echo start >>${trial} && ! grep -q ^bad ${trial} && [ $(grep -c ^start ${trial}) -le ${String(TRIAL_STARTS_MAX)} ] && exit 0`,
    `[ ! -f ${previous} ] || mv -f ${previous} ${current}`,
    `mv -f ${trial} ${returned}`,
    'sync',
  ].join('; ');
}

function word(path: string): string {
  return /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`;
}
