/** Upgrades the agents of hosts that are already members. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import type { AgentFacts } from '#provisioner/inspect/facts.ts';
import type { AgentImage } from '#provisioner/plan/step.ts';
import { serialQueue } from './fleet.ts';

export type UpgradeState = 'available' | 'planned' | 'done';

/** Decides whether a host is upgraded, and when `upgrade` runs. */
export type Upgrader = (label: string, agent: AgentFacts, upgrade: () => Promise<void>) => Promise<UpgradeState>;

/**
 * Whether a host's running agent should be updated: it has an older version, or is another build of the same version.
 */
export function isOutdated(agent: AgentFacts, image: AgentImage, version: string = buildIdentity.version): boolean {
  return (
    agent.running &&
    agent.sha256 !== null &&
    agent.sha256 !== image.sha256 &&
    (agent.version ?? '').localeCompare(version, 'en', { numeric: true }) <= 0
  );
}

/**
 * Creates an upgrader that updates one host at a time, so that the mesh keeps its quorum. The first failure stops the
 * remaining updates.
 */
export function rollingUpgrader(confirm: (question: string) => Promise<boolean>, dryRun: boolean): Upgrader {
  const inTurn = serialQueue();
  let failed: string | null = null;
  return async (label, agent, upgrade) => {
    const current =
      agent.version === buildIdentity.version
        ? 'another build of the agent'
        : `agent ${agent.version ?? 'of an unknown version'}`;
    if (!(await confirm(`${label} runs ${current}. Upgrade it to ${buildIdentity.version}?`))) return 'available';
    if (dryRun) return 'planned';
    await inTurn(async () => {
      if (failed !== null)
        throw new Fault(
          ERROR_CODE.agentNotUpgraded,
          `${label} was not upgraded, because the upgrade of ${failed} failed`,
        );
      await upgrade().catch((error: unknown) => {
        failed = label;
        throw error;
      });
    });
    return 'done';
  };
}
