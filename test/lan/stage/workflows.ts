/** A mesh of three voters for workflow tests. */
import type { RunView, StepView } from '#agent/features/work/workflows/contract.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { robonetOk, statusOf } from './documents.ts';
import { adopt, found, waitForMembers } from './mesh.ts';

/** `prepare` runs while the founder is still the only voter. */
export async function foundWithVoters(
  hosts: readonly [Host, ...Host[]],
  prepare: () => Promise<unknown> = async () => undefined,
): Promise<void> {
  const [founder, ...others] = hosts;
  await found(founder);
  await adopt(founder, others);
  await waitForMembers(
    founder,
    hosts.map(({ name }) => name),
  );
  await prepare();
  for (const { name } of others) await robonetOk(founder, ['node', 'verify', name]);
  for (const host of hosts)
    await waitFor(
      `${host.name} sees three voters`,
      { withinMs: 120_000 },
      async () => (await statusOf(host)).mesh?.voters === 3,
    );
}

export function stepsOf({ steps }: RunView): Readonly<Record<string, StepView>> {
  return Object.fromEntries(steps.map((step) => [step.name, step]));
}
