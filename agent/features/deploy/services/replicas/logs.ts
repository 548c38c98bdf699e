/** Merges the logs of a service's replicas. */
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Parts } from '../cluster/parts.ts';
import { isGlobal } from '../public/versions.ts';
import type { NodeLogLine } from '../public/schemas.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

/** The size of a message with several lines. It stays far below a stream's limit, at three bytes for each character. */
const BATCH_CHARACTERS_MAX = 64_000;
/** What a line adds to a message besides its text. */
const CHARACTERS_PER_LINE = 300;

interface Source {
  readonly aid: string;
  readonly name: string;
}

/** Returns the online nodes on which an app may have run before it moved. */
export function formerHostsOf({ platform, records }: Parts, name: string): readonly Source[] {
  const spec = records.definitions.local.get(name)?.value.spec;
  if (spec?.containers === undefined || isGlobal(spec)) return [];
  const mayRunApps = ({ capabilities, access }: NodeView): boolean =>
    capabilities?.skills.includes(CONTAINERS_SKILL) === true &&
    access?.rights.work !== false &&
    access?.remote !== true;
  return platform.members.online().filter(mayRunApps);
}

/** Groups lines for a stream, in which a message costs more than a line does. A long line gets a message of its own. */
export function inBatches<Line extends { readonly text: string }>(lines: readonly Line[]): Line[][] {
  const batches: Line[][] = [];
  let characters = Infinity;
  for (const line of lines) {
    const added = line.text.length + CHARACTERS_PER_LINE;
    if (characters + added > BATCH_CHARACTERS_MAX) {
      batches.push([]);
      characters = 0;
    }
    batches.at(-1)?.push(line);
    characters += added;
  }
  return batches;
}

/**
 * Streams the log lines of a service's replicas in time order. `sources` is called again in each round, so that
 * following continues when a replica moves. The `former` nodes are read once.
 */
export async function* readLogs(
  streams: StreamClient,
  { name, container, lines, follow, since, until }: ParsedInputOf<Api['services.logs']>,
  sources: () => readonly Source[],
  signal: AbortSignal,
  former: readonly Source[] = [],
): AsyncGenerator<NodeLogLine> {
  const cursors = new Map<string, string>();
  const failed = new Set<string>();
  const read = async ({ aid, name: node }: Source): Promise<NodeLogLine[]> => {
    const after = cursors.get(aid);
    const range = after === undefined ? { lines, since, until } : { lines: LIMITS.logLinesMax, after };
    const query = { name, container, ...range, takesBatches: true };
    const found: NodeLogLine[] = [];
    try {
      for await (const message of streams.open(aid, 'services.tail', query, { signal, idleTimeoutMs: 20 * SECOND }))
        for (const { cursor, ...line } of [message].flat()) {
          cursors.set(aid, cursor);
          const isInPeriod = line.at >= (since ?? 0) && line.at <= (until ?? Infinity);
          if (isInPeriod) found.push({ ...line, node, isError: false });
        }
      failed.delete(aid);
    } catch (error) {
      if (!isFault(error)) throw error;
      if (!failed.has(aid)) found.push({ at: systemClock.wall(), text: error.message, node, isError: true });
      failed.add(aid);
    }
    return found;
  };
  for (let others = former; ; others = []) {
    const all = new Map([...others, ...sources()].map((source) => [source.aid, source]));
    yield* (await Promise.all(Array.from(all.values(), read))).flat().sort((a, b) => a.at - b.at);
    if (!follow || systemClock.wall() > (until ?? Infinity)) return;
    await systemClock.sleep(SECOND, { signal });
  }
}
