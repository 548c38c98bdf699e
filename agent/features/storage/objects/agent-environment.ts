/** Runs the storage engine on the agent's platform. */
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { randomBytes } from 'node:crypto';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { parseDuration } from '#core/terminal/duration.ts';
import type { Parsed } from '#core/terminal/parsed.ts';
import { parseBytes } from '#core/terminal/size.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { approvedLists, folderRetention } from './approved-records.ts';
import { settings } from './contract.ts';
import type { Environment, Member, Policy } from './engine/environment.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import { storeMembers } from './layout.ts';
import type { LocalDisk } from './local-disk.ts';
import { Transport } from './transport.ts';

/**
 * Builds the storage engine's environment from the agent's platform. Its timers and streams stop when `signal` aborts.
 */
export function agentEnvironment(platform: Platform, disk: LocalDisk, signal: AbortSignal): Environment {
  const { members, clock, node, log, state, authority, health } = platform;
  const transport = new Transport(platform);
  let cached:
    | { views: readonly NodeView[]; members: readonly Member[]; policy: Policy; lists: readonly string[] }
    | undefined;
  const current = (): NonNullable<typeof cached> => {
    const views = members.list();
    if (cached?.views !== views)
      cached = {
        views,
        members: storeMembers(platform),
        policy: policyOf(platform),
        lists: approvedLists(platform),
      };
    return cached;
  };
  const unsubscribe = members.onChange(() =>
    transport.keepOnly(current().members.flatMap(({ id, isUp }) => (isUp ? [id] : []))),
  );
  const activities = new Set<string>();
  signal.addEventListener('abort', () => {
    for (const activity of activities) health.loop(activity).succeeded();
    unsubscribe();
    transport.close();
  });
  let lastError = '';
  let random = Buffer.alloc(0);
  return {
    self: members.self().aid,
    database: disk.database,
    disk,
    members: () => current().members,
    policy: () => current().policy,
    call: async (peer, method, request) => {
      signal.throwIfAborted();
      return transport.call(peer, method, request);
    },
    isWorthAwaiting: (peer) => transport.isWorthAwaiting(peer),
    now: () => clock.now().wall,
    elapsed: () => state.retention.elapsed(),
    approvedLists: () => current().lists,
    operatorOf: (from, proof, at) => {
      const { kind, name } = authority.ofPeer(from, proof, at);
      return kind === 'operator' ? name : undefined;
    },
    loop: (activity, round) => {
      activities.add(activity);
      // Work that ends because the engine stops has not failed.
      return health
        .loop(activity, LONG_ROUNDS)
        .run(() => round().catch((error: unknown) => (signal.aborted ? undefined : Promise.reject(error as Error))));
    },
    after: (ms, callback) => {
      if (ms === 0) {
        const immediate = setImmediate(callback);
        return () => clearImmediate(immediate);
      }
      const timer = clock.after(ms, () => signal.aborted || callback()).unref();
      return () => clearTimeout(timer);
    },
    isRefused: () => members.isRefused(),
    randomHex: (bytes) => {
      if (random.length < bytes) random = randomBytes(4_096);
      const hex = random.toString('hex', 0, bytes);
      random = random.subarray(bytes);
      return hex;
    },
    notify: (code, text) => node.record({ code, severity: 'warning', text }),
    onError: (error) => {
      if (!signal.aborted && messageOf(error) !== lastError) log('warning', `object store: ${messageOf(error)}`);
      lastError = messageOf(error);
    },
  };
}

export function policyOf(platform: Platform): Policy {
  const { config, members } = platform;
  const { copies, grace, keep, purge_grace: purgeGrace, capacity, daily_writes: daily } = config.read(settings);
  const valueOf = (parsed: Parsed<number>): number =>
    parsed.kind === 'value' ? parsed.value : Number.POSITIVE_INFINITY;
  const isCard = ['sd', 'emmc'].includes(members.self().capabilities?.storage.kind ?? '');
  return {
    copies,
    graceMs: valueOf(parseDuration(grace)),
    keepMs: valueOf(parseDuration(keep)),
    folderKeepMs: folderRetention(platform),
    purgeGraceMs: valueOf(parseDuration(purgeGrace)),
    capacityBytes: capacity === undefined ? null : valueOf(parseBytes(capacity)),
    dailyBytesMax: daily === undefined ? (isCard ? LIMITS.cardDailyBytes : null) : valueOf(parseBytes(daily)),
    chunkBytes: LIMITS.chunkBytes,
    inlineBytesMax: LIMITS.inlineBytesMax,
  };
}
