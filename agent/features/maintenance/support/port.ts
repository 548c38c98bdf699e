/** The port to the system's own diagnostics. It only reads. */
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { SECOND } from '#core/time/time.ts';
import { DESCRIBE_SYSTEM } from './shell/scripts.ts';

export const TOPICS = ['system', 'network', 'kernel', 'packages', 'service'] as const;

export interface Diagnostics {
  describe(topic: (typeof TOPICS)[number]): Promise<string>;
}

export const DIAGNOSTICS: Port<Diagnostics> = {
  name: 'the system',
  deadlines: { describe: 45 * SECOND },
  linux: ({ stateDirectory }) => ({
    describe: async (topic) =>
      stateDirectory === STATE_DIRECTORY
        ? runAsRoot({ script: DESCRIBE_SYSTEM, words: [topic] })
        : 'Only the installed agent describes its system.',
  }),
};
