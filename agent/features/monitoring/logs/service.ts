import { randomBytes } from 'node:crypto';
import { addAbortSignal, PassThrough } from 'node:stream';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { COPIES, rankHolders } from '#agent/platform/peers/copy-holders.ts';
import type { LogLine } from '#agent/platform/health/telemetry.ts';
import type { Line } from './public/line.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { gapsOf, matches } from './lines.ts';
import { maskCredentials } from './public/credentials.ts';
import { LogStore } from './log-store.ts';

export function start(platform: Platform): Service<'logs'> {
  const { members, rpc, spans, logFeed, settings, config } = platform;
  const store = new LogStore(platform);
  const followers = new Set<(line: Line) => void>();
  const { aid: self } = members.self();
  const run = randomBytes(4).toString('hex');
  let sequence = 0;
  const uncopied: Line[] = [];
  let copyTimer: NodeJS.Timeout | undefined;

  // Best effort: the copies matter only for the last lines before a failure.
  const copy = (): void => {
    copyTimer = undefined;
    const lines = uncopied.splice(0);
    if (platform.signal.aborted || members.self().access?.rights.read !== true) return;
    const holders = rankHolders(members.online(), members.self().aid);
    for (const { aid } of holders.slice(0, COPIES))
      rpc.call(aid, 'logs.copy', { now: systemClock.wall(), lines }).catch(() => undefined);
  };
  logFeed.attach((logged) => {
    const code = logged.data?.['code'];
    sequence += 1;
    const origin = { aid: self, node: settings.name, run, sequence };
    const line = {
      ...origin,
      at: logged.at,
      level: logged.level,
      code: typeof code === 'string' ? code.slice(0, 64) : null,
      text: textOf(logged),
    };
    for (const follower of followers) follower(line);
    if (config.raw('enabled') === false) return;
    store.add(line);
    if (line.level === 'debug') return;
    if (uncopied.push(line) > LIMITS.copiedMax) uncopied.shift();
    copyTimer ??= systemClock.after(LIMITS.copyMs, copy).unref();
  });

  const aidsOf = (nodes: readonly string[]): string[] => nodes.map((reference) => members.find(reference).aid);
  return {
    api: {
      'logs.search': async ({ nodes, ...query }, { signal }) => {
        const { lines, truncated, unreachable } = await (
          await import('./gather.ts')
        ).gather(platform, { ...query, aids: aidsOf(nodes), eventsOnly: false }, signal);
        return { lines, truncated, unreachable };
      },
      async *'logs.follow'({ nodes, ...query }, { signal }) {
        yield* (await import('./follow.ts')).follow(
          platform,
          { ...query, aids: aidsOf(nodes), eventsOnly: false },
          signal,
        );
      },
      async *'logs.unit'(query, { principal, signal }) {
        yield* (await import('./journal.ts')).readUnit(platform.as(principal), query, signal);
      },
      'logs.timeline': async ({ nodes, ...query }, { signal }) => {
        const scan = { ...query, aids: aidsOf(nodes), eventsOnly: true, text: '', level: 'info' } as const;
        const { aheadMs, ...found } = await (await import('./gather.ts')).gather(platform, scan, signal);
        const clocks = [...aheadMs].map(([aid, ms]) => ({ node: members.find(aid).name, aheadMs: Math.round(ms) }));
        return { ...found, gaps: gapsOf(found.lines, found.unreachable), clocks };
      },
      'logs.trace': async ({ id }, { signal }) => (await import('./trace.ts')).trace(platform, id, signal),
    },
    rpc: {
      'logs.clock': () => systemClock.wall(),
      'logs.copy': ({ now, lines }, { from }) => {
        const origin = { aid: from, node: members.find(from).name };
        for (const line of lines) store.add({ ...line, ...origin, at: systemClock.wall() - (now - line.at) });
        return null;
      },
      'logs.spans': ({ id }) => spans.find(id).slice(-200),
    },
    streams: {
      'logs.scan': (scan) => store.scan({ ...scan, aids: [...scan.aids] }),
      async *'logs.journal'(query) {
        yield* await (await import('./journal.ts')).readJournal(platform, query);
      },
      async *'logs.tail'(filter, { signal }) {
        const queue = new PassThrough({ objectMode: true });
        const follower = (line: Line): void => {
          if (matches(line, filter) && queue.writableLength < LIMITS.linesMax) queue.write(line);
        };
        followers.add(follower);
        try {
          yield* addAbortSignal(signal, queue) as AsyncIterable<Line>;
        } catch (error) {
          if (!signal.aborted) throw error;
        } finally {
          followers.delete(follower);
        }
      },
    },
    stop: () => {
      clearTimeout(copyTimer);
      return store.flush();
    },
  };
}

function textOf({ text, data = {} }: LogLine): string {
  const fields = Object.entries(data).flatMap(([key, value]) => (key === 'code' ? [] : [`${key}=${String(value)}`]));
  return maskCredentials([text, ...fields].join(' ').slice(0, 2 * LIMITS.lineCharactersMax)).slice(
    0,
    LIMITS.lineCharactersMax,
  );
}
