/** `robonet explain [CODE]`. */
import type { Feature } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import { allErrors } from './declarations.ts';
import { allEventCodes } from './event-codes.ts';

export async function explain(
  features: readonly Feature[],
  invocation: Invocation,
  { output }: VerbContext,
): Promise<undefined> {
  const faults = await allErrors(features);
  const { refusalCodes, refusalText, isRefusalCode } = await import('#mesh/wire/refusal.ts');
  const eventCodes = await allEventCodes(features);
  const code = invocation.argument(0)?.toUpperCase();
  if (code === undefined) {
    const all = [
      ...Object.entries(faults).map(([name, entry]) => [name, entry.title] as const),
      ...refusalCodes.map((name) => [name, refusalText(name)] as const),
      ...eventCodes,
    ];
    output.document('codes', { codes: all.map(([name, title]) => ({ code: name, title })) });
    output.line(...renderPairs(all));
    return undefined;
  }
  const entry = faults[code];
  if (entry !== undefined) {
    const { title, why, effect, next, retry, exit } = entry;
    output.document('explanation', { code, kind: 'fault', title, why, effect, next, retry, exit });
    output.line(
      `${code}: ${entry.title}`,
      ...renderPairs(
        [
          ['why', entry.why],
          ['effect', entry.effect],
          ['next', entry.next],
          [
            'again',
            { never: 'retrying will not help', later: 'may work later', now: 'retry immediately' }[entry.retry],
          ],
          ['exit', String(entry.exit)],
        ],
        '  ',
      ),
    );
    return undefined;
  }
  const text = isRefusalCode(code) ? refusalText(code) : eventCodes.get(code);
  if (text === undefined) {
    const suggestion = nearest(code, [...Object.keys(faults), ...refusalCodes, ...eventCodes.keys()]);
    throw new Fault(
      ERROR_CODE.unknownErrorCode,
      `unknown code '${printable(code)}'${suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`}`,
    );
  }
  output.document('explanation', { code, kind: isRefusalCode(code) ? 'refusal' : 'event', title: text });
  output.line(`${code}: ${text}`);
  return undefined;
}
