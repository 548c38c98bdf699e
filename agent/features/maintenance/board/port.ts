/** The port to the system's settings for hardware interfaces. */
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { MINUTE } from '#core/time/time.ts';
import { type InterfaceName, INTERFACES } from './public/names.ts';
import { type BoardInterface, boardInterface } from './public/schemas.ts';
import { INTERFACES_SCRIPT } from './shell/scripts.ts';

export interface Board {
  list(): Promise<readonly BoardInterface[]>;
  /** Turns an interface on or off in the system's settings. The change is on disk when the call returns. */
  set(name: InterfaceName, isOn: boolean): Promise<void>;
}

/** Whether to list an interface. Few machines can change their page size, so the rest do not list that setting. */
const isListed = ({ name, state }: BoardInterface): boolean => name !== '4k-pages' || state !== 'unsupported';

/** Returns the port for the system under `root`, which precedes every path and is empty for this machine. */
export function boardUnder(root: string, run: typeof runAsRoot): Board {
  return {
    list: async () => {
      const states = (await run({ script: INTERFACES_SCRIPT, words: [root, 'list', ...INTERFACES] })).split('\n');
      return INTERFACES.map((name, index) => boardInterface.parse({ name, state: states[index] })).filter(isListed);
    },
    set: async (name, isOn) => {
      await run({ script: INTERFACES_SCRIPT, words: [root, 'change', name, isOn ? 'on' : 'off'] });
    },
  };
}

const NOT_INSTALLED: Board = {
  list: () =>
    Promise.resolve(INTERFACES.map((name): BoardInterface => ({ name, state: 'unsupported' })).filter(isListed)),
  set: () => Promise.reject(new Error('only the installed agent changes its board')),
};

export const BOARD: Port<Board> = {
  name: "the board's settings",
  deadlines: { list: MINUTE, set: MINUTE },
  linux: ({ stateDirectory }) => (stateDirectory === STATE_DIRECTORY ? boardUnder('', runAsRoot) : NOT_INSTALLED),
};
