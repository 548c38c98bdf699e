/** Reports the state of a rollout. */
import type { AgentClient } from '#agent/api/client.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { viewOf } from './follow-deployment.ts';
import { patienceFor } from './patience.ts';
import { describeRollout } from './describe-rollout.ts';
import type { ServiceView } from './schemas.ts';
import { errors } from './errors.ts';

const POLL_MS = 300;

/** Prints the result of a rollout, and returns the exit code. */
export function reportRollout(view: ServiceView, { output }: VerbContext, isUnderWay = false): ExitCode {
  const { lines, complaints, exit } = describeRollout(view, isUnderWay);
  output.line(...lines.map(printable));
  output.complain(...complaints.map(printable));
  return exit;
}

/**
 * Waits until no replica is starting, after a restart that changes no definition. Throws if a replica fails or makes no
 * progress.
 */
export async function awaitReplicas(client: AgentClient, name: string, context: VerbContext): Promise<ServiceView> {
  const details = new Set<string | null>();
  let progressAt = systemClock.mono();
  for (;;) {
    const view = await viewOf(client, name, context);
    const failing = view.replicas.find(({ state }) => state === 'failing');
    if (failing !== undefined)
      throw new Fault(errors.serviceUnhealthy, `${name} is failing on ${failing.node}: ${failing.detail ?? ''}`);
    if (view.replicas.every(({ state }) => state !== 'starting')) return view;
    if (view.replicas.some(({ detail }) => !details.has(detail))) progressAt = systemClock.mono();
    for (const { detail } of view.replicas) details.add(detail);
    if (systemClock.mono() - progressAt > patienceFor(view))
      throw new Fault(errors.serviceUnhealthy, `${name} makes no progress`);
    await systemClock.sleep(POLL_MS, { signal: context.signal });
  }
}
