/** The settings `holds.limit` and `holds.window`. */
import * as z from 'zod';
import { parseDuration } from '#core/terminal/duration.ts';
import type { Parsed } from '#core/terminal/parsed.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { parseWindow, type WeeklyWindow } from './window.ts';

function textFor(parse: (text: string) => Parsed<unknown>): z.ZodString {
  return z
    .string()
    .max(200)
    .superRefine((text, context) => {
      const result = parse(text);
      if (result.kind === 'problem') context.addIssue({ code: 'custom', message: result.problem });
    });
}

function parseLimit(text: string): Parsed<Millis> {
  // Elsewhere a bare number means seconds. Somebody who meant hours would switch holds off.
  const lacksUnit = Number(text) > 0;
  if (lacksUnit) return { kind: 'problem', problem: `'${text}' has no unit; write a duration such as 90s, 15m or 2h` };
  return text === 'none' ? { kind: 'value', value: NEVER } : parseDuration(text);
}

function parseOptionalWindow(text: string): Parsed<WeeklyWindow | undefined> {
  return text === 'none' ? { kind: 'value', value: undefined } : parseWindow(text);
}

export const settings = z.object({
  limit: textFor(parseLimit)
    .default('24h')
    .describe('the longest time that changes wait for one hold, such as 2h; 0 ignores holds, and none sets no limit'),
  window: textFor(parseOptionalWindow)
    .default('none')
    .describe('when unattended changes may start, such as "Sat,Sun 02:00-05:00"; with none, at any time'),
});

export interface Rules {
  readonly limitMs: Millis;
  readonly window: WeeklyWindow | undefined;
}

export function rulesOf(values: z.output<typeof settings>): Rules {
  const limit = parseLimit(values.limit);
  const window = parseOptionalWindow(values.window);
  return {
    limitMs: limit.kind === 'value' ? limit.value : NEVER,
    window: window.kind === 'value' ? window.value : undefined,
  };
}
