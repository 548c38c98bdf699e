/** The port to the disks of a PC that runs from a USB stick. */
import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { ownsKernel } from '#agent/platform/host/appliance.ts';
import { SEED_PATH } from '#agent/platform/host/paths.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { readSeed, type Seed, SEED_BYTES_MAX } from '#provisioner/seed/seed.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';
import { parseDisks, type PcDisk } from '../public/pc-disks.ts';
import { STICK_SCRIPT } from './shell/scripts.ts';

export interface StickCalls {
  /** Returns the seed file's settings, or undefined unless this system runs from a USB stick with a valid seed file. */
  seed(): Seed | undefined;
  disks(): Promise<PcDisk[]>;
  install(disk: PcDisk, seed: Seed): Promise<void>;
}

function run(call: readonly string[], input = ''): Promise<string> {
  return runAsRoot({
    script: 'exec env SYS=/sys/block DEV=/dev WORK=/run/robonet-installer unshare --mount bash -c "$@"',
    words: [`${STICK_SCRIPT}"$@"`, 'installer', ...call],
    input: Readable.from([Buffer.from(input)]),
  });
}

export const STICK: Port<StickCalls> = {
  name: 'the installer',
  deadlines: { disks: 5 * MINUTE, install: 3 * HOUR },
  linux: ({ stateDirectory }) => ({
    seed: () => {
      if (!ownsKernel(stateDirectory) || !existsSync('/var/lib/robonet-stick')) return undefined;
      const file = readTextFile(SEED_PATH, SEED_BYTES_MAX);
      const reading = file.kind === 'text' ? readSeed(file.text) : undefined;
      return reading?.kind === 'seed' ? reading.seed : undefined;
    },
    disks: async () => parseDisks((await run(['list_other_disks'])).split('\n')),
    install: async ({ name, digest }, seed) => {
      const output = await run(['install_with_seed', name, digest], seedText(seed));
      // systemd counts an end by SIGTERM as a success.
      if (!output.endsWith('roboNet: installed\n')) throw new Error('the installation was interrupted');
    },
  }),
};
