/** Merges the logs of a service's replicas. */
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { StreamClient } from '#agent/platform/calls/streams.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { LogQuery } from '#agent/platform/workloads/workloads.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Parts } from '../cluster/parts.ts';
import { mergeByTime } from '../public/log-lines.ts';
import { isGlobal } from '../public/versions.ts';
import type { NodeLogLine } from '../public/schemas.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

/** The size of a message with several lines. It stays far below a stream's limit, at three bytes for each character. */
const BATCH_CHARACTERS_MAX = 64_000;
/** What a line adds to a message besides its text. */
const CHARACTERS_PER_LINE = 300;

/** How many lines are requested first of a whole log. Most logs are shorter, and need no further request. */
const SHORT_LOG_LINES = 1_000;

type CursorLine = Omit<NodeLogLine, 'node' | 'isError'> & { readonly cursor: string };
type ReadPage = (range: Pick<LogQuery, 'lines' | 'after' | 'isFromStart'>) => Promise<readonly CursorLine[]>;

type LogRequest = ParsedInputOf<Api['services.logs']> & { readonly withValues: boolean };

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

/** Yields a node's log from its start to the line with the cursor `end`, so that a busy log ends too. */
async function* linesUpTo(readPage: ReadPage, end: string): AsyncGenerator<CursorLine> {
  let after: string | undefined;
  do {
    const page = await readPage({ lines: LIMITS.logLinesMax, after, isFromStart: true });
    const count = page.findLastIndex(({ cursor }) => cursor === end) + 1;
    yield* count === 0 ? page : page.slice(0, count);
    after = count === 0 ? page.at(-1)?.cursor : undefined;
  } while (after !== undefined);
}

/** Yields the last lines of a node's log. It holds one page in memory, however many lines are wanted. */
async function* lastLines(readPage: ReadPage, wanted: number | 'all'): AsyncGenerator<CursorLine> {
  const fitsOnePage = wanted !== 'all' && wanted <= LIMITS.logLinesMax;
  const last = await readPage({ lines: fitsOnePage ? wanted : SHORT_LOG_LINES });
  const end = last.at(SHORT_LOG_LINES - 1);
  if (fitsOnePage || end === undefined) return yield* last;
  let skipped = 0;
  if (wanted !== 'all') {
    skipped = -wanted;
    for await (const _line of linesUpTo(readPage, end.cursor)) skipped += 1;
  }
  for await (const line of linesUpTo(readPage, end.cursor)) {
    if (skipped > 0) skipped -= 1;
    else yield line;
  }
}

/**
 * Streams the log lines of a service's replicas in time order. `sources` is called again in each round, so that
 * following continues when a replica moves. The `former` nodes are read once.
 */
export async function* readLogs(
  streams: StreamClient,
  { name, container, lines, follow, since, until, withValues }: LogRequest,
  sources: () => readonly Source[],
  signal: AbortSignal,
  former: readonly Source[] = [],
): AsyncGenerator<NodeLogLine> {
  const cursors = new Map<string, string>();
  const failed = new Set<string>();
  async function* read({ aid, name: node }: Source): AsyncGenerator<NodeLogLine> {
    const readPage: ReadPage = async (range) => {
      const query = { name, container, since, until, ...range, withValues, takesBatches: true };
      const messages = streams.open(aid, 'services.tail', query, { signal, idleTimeoutMs: 20 * SECOND });
      return (await Array.fromAsync(messages)).flat();
    };
    const after = cursors.get(aid);
    try {
      const log =
        after === undefined ? lastLines(readPage, lines) : await readPage({ lines: LIMITS.logLinesMax, after });
      for await (const { cursor, ...line } of log) {
        cursors.set(aid, cursor);
        const isInPeriod = line.at >= (since ?? 0) && line.at <= (until ?? Infinity);
        if (isInPeriod) yield { ...line, node, isError: false };
      }
      failed.delete(aid);
    } catch (error) {
      if (!isFault(error)) throw error;
      if (!failed.has(aid)) yield { at: systemClock.wall(), text: error.message, node, isError: true };
      failed.add(aid);
    }
  }
  for (let others = former; ; others = []) {
    const all = new Map([...others, ...sources()].map((source) => [source.aid, source]));
    yield* mergeByTime(Array.from(all.values(), read));
    if (!follow || systemClock.wall() > (until ?? Infinity)) return;
    await systemClock.sleep(SECOND, { signal });
  }
}
