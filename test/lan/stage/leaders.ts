/** What must hold whatever is done to a leader: a write takes effect once or not at all, and two never lead at one time. */
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import { type AgentClient, createClient } from '#agent/api/client.ts';
import { isFault } from '#core/errors/fault.ts';
import { HOUR } from '#core/time/time.ts';
import type { Host } from '../lab/host/host.ts';
import { eventsOf } from './documents.ts';

/** An invitation that was asked for, and the answer: `done`, or the code of the refusal. */
export interface Write {
  readonly label: string;
  readonly answer: string;
  readonly tookMs: number;
}

/** How often a write may stand in the log, by its answer. */
const TIMES: Readonly<Record<string, readonly number[]>> = {
  done: [1],
  'RN-MESH-038': [1],
  'RN-MESH-019': [0],
  'RN-MESH-036': [0],
  // Too few were left to say, or no answer came in time.
  'RN-MESH-037': [0, 1],
  'RN-MESH-021': [0, 1],
};
const LOOK_MS = 50;
let written = 0;

/** The local API, as the command line uses it: the start of a program is longer than the moments that matter here. */
export const apiOf = (host: Host): AgentClient => createClient(host.path('/run/robonet/agent.sock'));

/** Asks for an invitation that can be told from all others. */
export async function write(host: Host): Promise<Write> {
  written += 1;
  const label = `write ${String(written)}`;
  const startedAt = performance.now();
  let answer = 'done';
  try {
    await apiOf(host).call('invite', { role: 'member', uses: 1, expiresInMs: HOUR, label });
  } catch (error) {
    if (!isFault(error)) throw error;
    answer = error.code;
  }
  return { label, answer, tookMs: performance.now() - startedAt };
}

/** One write after the other, until something is over. */
export async function writeDuring(host: Host, span: Promise<unknown>, pauseMs: number): Promise<readonly Write[]> {
  const writes: Write[] = [];
  await repeatDuring(span, pauseMs, async () => writes.push(await write(host)));
  return writes;
}

/** On hosts that have one history: each write is there as often as its answer says. */
export async function expectAsAnswered(hosts: readonly Host[], writes: readonly Write[]): Promise<void> {
  for (const host of hosts) {
    const all = await apiOf(host).call('invitations', {});
    for (const { label, answer } of writes)
      expect(TIMES[answer] ?? [], `${label} at ${host.name}, answered ${answer}`).toContain(
        all.filter((one) => one.label === label).length,
      );
  }
}

/** Until something is over no two of these hosts, which stay on and have one clock, hold a lease at one time; nor had a term two leaders. Who held one, in order. */
export async function expectOneLeaderDuring(
  hosts: readonly Host[],
  span: Promise<unknown>,
): Promise<readonly string[]> {
  const leases: { readonly name: string; readonly from: number; readonly until: number }[] = [];
  const look = async (host: Host): Promise<void> => {
    const until = (await apiOf(host).call('status', {})).raft?.lease ?? 0;
    const from = Date.now();
    if (until > from) leases.push({ name: host.name, from, until });
  };
  await Promise.all(hosts.map((host) => repeatDuring(span, LOOK_MS, () => look(host))));
  expect(
    leases.filter((one) =>
      leases.some(({ name, from, until }) => name !== one.name && from <= one.from && one.from < until),
    ),
  ).toEqual([]);
  const elected = (await Promise.all(hosts.map((host) => eventsOf(host, 500))))
    .flat()
    .filter(({ code }) => code === 'LEADER_CHANGED');
  expect(
    elected.filter((one) => elected.some(({ aid, data }) => data['term'] === one.data['term'] && aid !== one.aid)),
  ).toEqual([]);
  return leases.map(({ name }) => name).filter((name, at, names) => name !== names[at - 1]);
}

/** The last time begins after the end. */
async function repeatDuring(span: Promise<unknown>, pauseMs: number, action: () => Promise<unknown>): Promise<void> {
  const over = Promise.allSettled([span]).then(() => true);
  do await action();
  while (!(await Promise.race([over, delay(pauseMs, false)])));
  await span;
  await action();
}
