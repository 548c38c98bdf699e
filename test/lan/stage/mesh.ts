/**
 * Brings a lab's hosts into the states the use cases begin with: a founded mesh, members, a foreign mesh. Everything is
 * done with the programs' own commands, as a person would.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { describeResult } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { type Waited, waitFor } from '../lab/wait-for.ts';
import { type ErrorDocument, nodesOf, polled, robonet, robonetOk, statusOf } from './documents.ts';

/** How the mesh is founded. */
export interface FoundingOptions {
  readonly name?: string;
  readonly admission?: 'approve' | 'closed' | 'token' | 'open';
  readonly trustProfile?: 'home' | 'lab' | 'fleet';
  readonly timing?: 'lan' | 'sdcard';
}

const SEEN_WITHIN_MS = 90_000;
const APPROVED_WITHIN_MS = 60_000;
const REQUESTS_EVERY_MS = 300;

/** Founds a mesh on a host that has `robonet`. */
export async function found(host: Host, options: FoundingOptions = {}): Promise<void> {
  await robonetOk(host, [
    'init',
    options.name ?? 'homelab',
    ...(options.admission === undefined ? [] : ['--admission', options.admission]),
    ...(options.trustProfile === undefined ? [] : ['--trust-profile', options.trustProfile]),
    ...(options.timing === undefined ? [] : ['--timing', options.timing]),
  ]);
}

/** A fresh single-use invitation. */
export async function invite(host: Host, options: readonly string[] = []): Promise<string> {
  const document = await robonetOk<{ readonly token: string }>(host, ['invite', ...options]);
  if (!document.token.startsWith('rnj1.')) throw new Error('the invitation holds no token');
  return document.token;
}

/** Joins with a token on standard input. */
export async function joinByToken(host: Host, token: string, options: readonly string[] = []): Promise<void> {
  await robonetOk(host, ['join', '--token-file', '-', '--wait', '30', ...options], { stdin: `${token}\n` });
}

/** Invites and joins, one after another. */
export async function adopt(sponsor: Host, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await joinByToken(host, await invite(sponsor));
}

/** Waits until a host sees exactly these members, all up: for a minute and a half, or as long as the use case gives. */
export async function waitForMembers(
  observer: Host,
  names: readonly string[],
  evidence?: () => Promise<string>,
  withinMs = SEEN_WITHIN_MS,
): Promise<Waited<readonly NodeView[]>> {
  const wanted = [...names].sort().join(' ');
  return waitFor(
    `${observer.name} sees ${wanted} up`,
    { withinMs, ...(evidence === undefined ? {} : { evidence }) },
    async () => {
      const nodes = await nodesOf(observer);
      const seen = nodes.map((node) => `${node.name}:${node.liveness}`).sort();
      if (
        seen.join(' ') ===
        [...names]
          .map((name) => `${name}:up`)
          .sort()
          .join(' ')
      )
        return nodes;
      throw new Error(`sees ${seen.join(' ')}`);
    },
  );
}

/** What is told of a machine may be as old as the last look at it. */
const HEALTHY_WITHIN_MS = 60_000;

/** Throws unless every host is a member that sees all the others up and soon reports no critical problem. */
export async function expectHealthy(
  hosts: readonly Host[],
  members: readonly string[] = hosts.map((host) => host.name),
): Promise<void> {
  for (const host of hosts) {
    await waitForMembers(host, members);
    await waitFor(`${host.name} is healthy`, { withinMs: HEALTHY_WITHIN_MS }, async () => {
      const status = await statusOf(host);
      const critical = status.problems.filter((problem) => problem.severity === 'critical');
      if (status.state !== 'member' || critical.length > 0)
        throw new Error(`${status.state} ${JSON.stringify(critical)}`);
      return true;
    });
  }
}

/** How many times as fast time passes in {@link quickTime}. */
const QUICK_TIMES = 20;
const CONFIG = '/etc/robonet/config.yaml';

/** Lets members spend together, in seconds, what takes minutes in life, such as earning trust, until `until` holds; then they run at the speed of life again. */
export async function quickTime(hosts: readonly Host[], until: () => Promise<unknown>): Promise<void> {
  const configs = await Promise.all(
    hosts.map(async (host) => (host.has(CONFIG) ? await host.check(['cat', CONFIG]) : '')),
  );
  const runWith = async (extra: string): Promise<void> => {
    await Promise.all(
      hosts.map(async (host, index) => {
        await host.check(['robonet', 'agent', 'stop']);
        await host.writeFile(CONFIG, `${configs[index]}${extra}`);
        await host.check(['robonet', 'agent', 'start']);
      }),
    );
    for (const host of hosts)
      await waitForMembers(
        host,
        hosts.map(({ name }) => name),
      );
  };
  await runWith(`clock_rate: ${String(QUICK_TIMES)}\n`);
  await until();
  await runWith('');
}

/** Fingerprint a host shows on its own screen. */
export async function fingerprintOf(host: Host): Promise<string> {
  return (await statusOf(host)).self.fingerprint;
}

/** The agent's own process, not the one that supervises it: another number means that it was restarted. */
export async function agentPid(host: Host): Promise<number | undefined> {
  return (await host.processes()).find((process) => process.command.endsWith('robonet agent'))?.pid;
}

/** Other voters can complete the quorum between the listing of a request and this approval. */
async function approveUnlessDecided(voter: Host, id: string): Promise<void> {
  const { document, result } = await robonet<{ readonly error?: ErrorDocument }>(voter, ['approve', id.slice(0, 8)]);
  const wasApproved = document.error?.message.includes('is no longer open: it was approved') === true;
  if (result.code !== 0 && !wasApproved) throw new Error(`on ${voter.name}: ${describeResult(result)}`);
}

/** What a person orders at `owner`, and others approve at the nodes that the mesh has given votes to by then, if any. */
export async function withApproval(owner: Host, words: readonly string[], others: readonly Host[]): Promise<void> {
  await waitFor(
    'a leader is there',
    { withinMs: SEEN_WITHIN_MS },
    async () => (await statusOf(owner)).mesh?.leader ?? undefined,
  );
  let isDone = false;
  const approveAll = async (): Promise<void> => {
    while (!isDone) {
      for (const other of others) {
        const { approvals } = await polled<{ readonly approvals: readonly CommandView[] }>(other, 'requests');
        const open = approvals.find(({ phase, asksHere }) => phase === 'open' && asksHere !== null);
        if (open !== undefined) await approveUnlessDecided(other, open.id);
      }
      await delay(REQUESTS_EVERY_MS);
    }
  };
  const approving = approveAll();
  try {
    await robonetOk(owner, words, { timeoutMs: APPROVED_WITHIN_MS });
  } finally {
    isDone = true;
    await approving;
  }
}
