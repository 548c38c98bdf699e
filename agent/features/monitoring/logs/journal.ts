/** `robonet logs --unit`: the systemd journal of one unit on each node. */
import type { Api, Declared, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { outputOf } from '#agent/platform/sandbox/execution.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';

const POLL_MS = 1_000;
const RESPONSE_MS = 20_000;
/** How many lines are searched for a text, and read in one poll. */
const SCANNED_MAX = 5_000;
const PRIORITIES = { error: 3, warning: 4, notice: 5, info: 6, debug: 7 } as const;

type UnitLine = OutputOf<Api['logs.unit']>;
type JournalLine = Pick<UnitLine, 'at' | 'level' | 'text'> & { readonly cursor: string };

/**
 * Yields the journal lines of a systemd unit from the nodes. While following, a node's error is yielded once, until it
 * responds again.
 */
export async function* readUnit(
  { members, streams, clock }: Platform,
  { nodes, follow, ...query }: ParsedInputOf<Api['logs.unit']>,
  signal: AbortSignal,
): AsyncGenerator<UnitLine> {
  const sources =
    nodes.length > 0
      ? nodes.map((node) => members.find(node))
      : members
          .list()
          .filter(
            ({ liveness, capabilities }) => liveness !== 'left' && (liveness === 'up' || capabilities?.sleeps !== true),
          );
  const cursors = new Map<string, string>();
  const failing = new Set<string>();
  const read = async (aid: string, node: string): Promise<UnitLine[]> => {
    try {
      if (!members.online().some((member) => member.aid === aid)) throw new Error('it is offline');
      const lines = await Array.fromAsync(
        streams.open(
          aid,
          'logs.journal',
          { ...query, after: cursors.get(aid) },
          { signal, idleTimeoutMs: RESPONSE_MS },
        ),
      );
      failing.delete(aid);
      return lines.map(({ cursor, ...line }) => (cursors.set(aid, cursor), { ...line, node, isError: false }));
    } catch (error) {
      if (signal.aborted || failing.has(aid)) return [];
      failing.add(aid);
      return [{ at: clock.now().wall, level: 'error', text: messageOf(error), node, isError: true }];
    }
  };
  for (; ; await systemClock.sleep(POLL_MS, { signal })) {
    yield* (await Promise.all(sources.map(({ aid, name }) => read(aid, name)))).flat().sort((a, b) => a.at - b.at);
    if (!follow) return;
  }
}

export async function readJournal(
  { redactor }: Platform,
  { unit, from, to, text, level, limit, after }: ParsedInputOf<Declared<'streams'>['logs.journal']>,
): Promise<JournalLine[]> {
  const moment = (flag: string, at: number | undefined): string[] =>
    at === undefined || at <= 0 || at > 8e12 ? [] : [`--${flag}=@${(at / 1_000).toFixed(3)}`];
  const lines = `--lines=${String(text === '' && after === undefined ? limit : SCANNED_MAX)}`;
  const range =
    after === undefined ? [...moment('since', from), ...moment('until', to), '--reverse'] : [`--after-cursor=${after}`];
  const words = [
    '--quiet',
    '--all',
    '--output=json',
    '--output-fields=MESSAGE,PRIORITY',
    `--unit=${unit}`,
    `--priority=${String(PRIORITIES[level])}`,
    lines,
    ...range,
  ];
  const { code, stdout, stderr } = await outputOf(['journalctl', ...words], RESPONSE_MS);
  if (code !== 0)
    throw new Fault(
      ERROR_CODE.queryUnanswerable,
      code === null && stderr.includes('ENOENT') ? 'it has no systemd journal' : `journalctl failed: ${stderr.trim()}`,
    );
  const found = stdout.split('\n').flatMap((json): JournalLine[] => {
    if (json === '') return [];
    const entry = JSON.parse(json) as {
      MESSAGE?: string | number[] | null;
      PRIORITY?: string;
      __CURSOR: string;
      __REALTIME_TIMESTAMP: string;
    };
    const message = redactor
      .mask(Array.isArray(entry.MESSAGE) ? Buffer.from(entry.MESSAGE).toString() : (entry.MESSAGE ?? ''))
      .slice(0, LIMITS.lineCharactersMax);
    const urgency =
      (['error', 'warning', 'notice', 'info'] as const).find(
        (each) => Number(entry.PRIORITY ?? PRIORITIES.info) <= PRIORITIES[each],
      ) ?? 'debug';
    if (!message.toLowerCase().includes(text.toLowerCase())) return [];
    return [
      {
        at: Math.floor(Number(entry.__REALTIME_TIMESTAMP) / 1_000),
        level: urgency,
        text: message,
        cursor: entry.__CURSOR,
      },
    ];
  });
  return after === undefined ? found.slice(0, limit).reverse() : found;
}
