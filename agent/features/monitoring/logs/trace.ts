/** Assembles the trace of one command from the spans and events of all members. */
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Scan, Step } from './contract.ts';
import { errors } from './errors.ts';
import { askAll, gather } from './gather.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';

/** How many leading digits of a federated mesh's request id form the id of the task that it starts. */
const TASK_DIGITS = 16;
/** How many leading digits of a request's id appear in events. */
const SHORT_DIGITS = 8;
const EVENTS_MAX = 100;

export async function trace(platform: Platform, id: string, signal: AbortSignal): Promise<OutputOf<Api['logs.trace']>> {
  const { rpc, members } = platform;
  const nameOf = (aid: string): string => members.list().find((node) => node.aid === aid)?.name ?? aid;
  const steps: Step[] = [...borderSteps(platform, id)];
  const ids = new Set<string>();
  const query = { id: /^[\da-f]+$/.test(id) ? id.slice(0, TASK_DIGITS) : id };
  const { silent } = await askAll(platform, signal, async ({ aid, name: node }, aheadMs) => {
    for (const { trace: full, peer, at, ...span } of await rpc.call(aid, 'logs.spans', query, {
      signal,
      timeoutMs: LIMITS.peerTimeoutMs,
    })) {
      ids.add(full);
      const startedAt = at - aheadMs;
      const unfinished =
        span.durationMs === null ? { durationMs: systemClock.wall() - startedAt, outcome: 'not finished' } : {};
      steps.push({ ...span, ...unfinished, node, peer: peer && nameOf(peer), at: startedAt, slowest: false });
    }
  });
  if (ids.size > 1) throw new Fault(errors.traceNotFound, `${String(ids.size)} ids begin with ${id}`);
  const unreachable = silent.map(({ name }) => name);

  // A step that waits for another node is not chosen as the slowest, because that node's own steps explain it.
  const reporters = new Set(steps.map(({ node }) => node));
  const [slowest] = steps
    .filter(({ peer }) => peer === null || !reporters.has(peer))
    .sort((a, b) => (b.durationMs ?? 0) - (a.durationMs ?? 0));
  const lastCalls = new Map(
    steps
      .toSorted((a, b) => a.at - b.at)
      .flatMap((step) => (step.peer !== null && !reporters.has(step.peer) ? [[step.peer, step] as const] : [])),
  );
  for (const [node, { at }] of lastCalls)
    steps.push({ node, name: 'unknown', peer: null, at, durationMs: null, outcome: whyUnknown(node), slowest: false });

  const scan: Scan = { text: id.slice(0, SHORT_DIGITS), level: 'info', limit: EVENTS_MAX, eventsOnly: true, aids: [] };
  const { lines } = id.length < SHORT_DIGITS ? { lines: [] } : await gather(platform, scan, signal);
  steps.push(
    ...lines.map(({ node, at, text }) => ({
      node,
      name: text,
      peer: null,
      at,
      durationMs: null,
      outcome: null,
      slowest: false,
    })),
  );
  if (steps.length === 0)
    throw new Fault(
      errors.traceNotFound,
      `no node has a trace of ${id}${unreachable.length > 0 ? `; no answer from ${unreachable.join(', ')}` : ''}`,
    );
  return {
    id: [...ids][0] ?? id,
    steps: steps.map((step) => ({ ...step, slowest: step === slowest })).sort((a, b) => a.at - b.at),
    unreachable,
  };

  function whyUnknown(node: string): string {
    if (unreachable.includes(node)) return 'unreachable';
    return node.startsWith('mesh ') ? 'trace the same id in that mesh' : 'it has no record';
  }
}

/**
 * Returns the trace step of a request to a federated mesh, or none if `id` is no such request. The other mesh reveals
 * nothing of its nodes, so the request is one step.
 */
function borderSteps({ node }: Platform, id: string): readonly Step[] {
  try {
    const { by, to, job, at, answeredAt, state, why } = node.federation.asked(id);
    return [
      {
        node: by,
        name: `request ${job}`,
        peer: `mesh ${to.name}`,
        at,
        durationMs: (answeredAt ?? systemClock.wall()) - at,
        outcome: why ?? state,
        slowest: false,
      },
    ];
  } catch (error) {
    if (isFault(error)) return [];
    throw error;
  }
}
