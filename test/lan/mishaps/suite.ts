/** Declares the tests of the mishap suite. Seeds share one mesh; after a failed seed the next gets a new one. */
import { afterAll, test } from 'vitest';
import { Lab } from '../lab/lab.ts';
import { expectNobodyQuarantined } from '../stage/sentinel.ts';
import { attempt, formMesh, mishapHosts } from './mesh.ts';
import { MishapRounds } from './round.ts';

const SEED_TIMEOUT_MS = 20 * 60_000;

/** Nodes may disagree, and the laptop's `status` shows only one of them. */
async function viewsOf(lab: Lab | undefined): Promise<string> {
  const script =
    'for command in status "store status" "volume list"; do timeout 10 robonet $command 2>&1 || true; done';
  const hosts = lab?.hosts.filter(({ isOn }) => isOn) ?? [];
  return (
    await Promise.all(hosts.map(async (host) => `== seen from ${host.name}\n${(await attempt(host, script)).stdout}`))
  ).join('');
}

export function testMishaps(seeds: readonly number[]): void {
  let lab: Lab | undefined;
  let rounds: MishapRounds | undefined;
  const say = (text: string): void => void process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);
  const tearDown = async (): Promise<void> => {
    await lab?.down();
    lab = undefined;
    rounds = undefined;
  };
  afterAll(tearDown);
  test.each(seeds)(
    'two mishaps lose nothing, and status tells the truth: seed %i',
    { timeout: SEED_TIMEOUT_MS },
    async (seed) => {
      try {
        if (lab === undefined || rounds === undefined) {
          lab = await Lab.up();
          await lab.addHosts(mishapHosts());
          rounds = new MishapRounds(await formMesh(lab), say);
          await rounds.setUp();
        }
        await rounds.run(seed);
        if (seed === seeds.at(-1)) await rounds.expectNoProblemLeft();
        await expectNobodyQuarantined({ lab });
        say(`seed ${seed}: clean`);
      } catch (error) {
        say(`seed ${seed}: FAILED: ${String(error)}\n${await viewsOf(lab)}\n${await lab?.evidence()}`);
        await tearDown();
        throw error;
      }
    },
  );
}
