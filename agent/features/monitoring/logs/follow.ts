/** Follows the logs of all members, including those that come up later. */
import { once } from 'node:events';
import { addAbortSignal, PassThrough } from 'node:stream';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Scan } from './contract.ts';
import { gather, measureClock } from './gather.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';
import { keyOf, matches } from './lines.ts';

type Item = OutputOf<Api['logs.follow']>;

export async function* follow(platform: Platform, scan: Scan, disconnected: AbortSignal): AsyncGenerator<Item> {
  const { members, streams, redactor } = platform;
  const done = new AbortController();
  const signal = AbortSignal.any([disconnected, done.signal]);
  const queue = new PassThrough({ objectMode: true }).setMaxListeners(0);
  const following = new Map<string, AbortController>();
  const reported = new Set<string>();
  const report = ({ aid, name }: NodeView): void => {
    if (!reported.has(aid) && !signal.aborted) queue.write({ unreachable: name } satisfies Item);
    reported.add(aid);
  };
  const tail = async (node: NodeView, ended: AbortSignal): Promise<void> => {
    const aheadMs = await measureClock(platform, node, ended);
    reported.delete(node.aid);
    for await (const line of streams.open(
      node.aid,
      'logs.tail',
      { text: scan.text, level: scan.level },
      { signal: ended },
    )) {
      const masked = { ...line, at: Math.round(line.at - aheadMs), text: redactor.mask(line.text) };
      if (matches(masked, scan) && !queue.write(masked)) await once(queue, 'drain', { signal: ended });
    }
  };
  const connect = (): void => {
    for (const node of members.list().filter(({ aid }) => scan.aids.length === 0 || scan.aids.includes(aid))) {
      if (!node.self && node.liveness !== 'up') {
        following.get(node.aid)?.abort();
        report(node);
      } else if (!following.has(node.aid)) {
        const stop = new AbortController();
        following.set(node.aid, stop);
        void tail(node, AbortSignal.any([signal, stop.signal]))
          .catch(() => report(node))
          .finally(() => following.delete(node.aid));
      }
    }
  };
  const timer = systemClock.every(LIMITS.peerTimeoutMs - SECOND, connect);
  try {
    connect();
    const { lines } = await gather(platform, scan, signal);
    yield* lines;
    const shown = new Set(lines.map(keyOf));
    for await (const item of addAbortSignal(signal, queue) as AsyncIterable<Item>)
      if ('unreachable' in item || !shown.has(keyOf(item))) yield item;
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    clearInterval(timer);
    done.abort();
  }
}
