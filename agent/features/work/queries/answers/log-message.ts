/** Groups system log messages from any source: duplicates are merged and the most severe come first. Pure. */
import { stripVTControlCharacters } from 'node:util';
import { printable } from '#core/terminal/table.ts';
import { type Millis, SECOND } from '#core/time/time.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import { wordingOf } from '#agent/features/work/queries/public/wording.ts';

export interface LogMessage {
  /** The syslog priority, from 0 (emergency) to 7 (debug); null if the log does not record one. */
  readonly priority: number | null;
  /** The wall-clock time of the message. */
  readonly at: Millis;
  readonly program: string;
  readonly text: string;
}

const WARNING = 4;
const SEVERITIES = ['critical', 'critical', 'critical', 'error', 'warning'] as const;
/** The rank of a message without a severity, which sorts after every named severity. */
const NO_SEVERITY = SEVERITIES.length;

/** Keywords that mark a problem in logs without severities. */
const TROUBLE =
  /\b(?:errors?|fail(?:s|ed|ure|ures|ing)?|fatal|critical|crit|panic|emerg(?:ency)?|alert|warn(?:ing|ings)?|denied|refused|segfault|oops|corrupt(?:ed|ion)?|timed out|timeout|unable|cannot|could not|out of memory|killed process|under-?voltage)\b/i;

interface MessageGroup {
  readonly rank: number;
  readonly count: number;
  readonly at: Millis;
  readonly program: string;
  readonly text: string;
}

/**
 * Returns the rows of the `logs` query: recent warnings and errors, with similar messages merged, the most severe
 * first.
 */
export function rowsOf(messages: Iterable<LogMessage>, now: Millis): readonly Row[] {
  const known = new Map<string, MessageGroup>();
  for (const { priority, at, program, text } of messages) {
    if (
      at < now - LIMITS.logMsMax ||
      (priority === null ? !TROUBLE.test(text.slice(0, LIMITS.valueCharactersMax)) : priority > WARNING)
    )
      continue;
    const said = { rank: priority ?? NO_SEVERITY, count: 1, at, program: clean(program), text: clean(text) };
    const key = `${said.program}\n${wordingOf(said.text)}`;
    const former = known.get(key);
    const last = former === undefined || at > former.at ? said : former;
    known.set(key, {
      ...last,
      count: (former?.count ?? 0) + 1,
      rank: Math.min(former?.rank ?? NO_SEVERITY, said.rank),
    });
  }
  return [...known.values()]
    .sort((a, b) => a.rank - b.rank || b.count - a.count || b.at - a.at)
    .slice(0, LIMITS.logRowsMax)
    .map(({ rank, count, at, program, text }) => ({
      severity: SEVERITIES[rank] ?? null,
      count,
      ago: Math.max(1, Math.round((now - at) / SECOND)),
      program,
      message: text,
    }));
}

/**
 * Returns a message as one line without terminal control sequences. Truncates first, so that huge messages cannot keep
 * this node busy.
 */
function clean(text: string): string {
  const line = stripVTControlCharacters(text.slice(0, 2 * LIMITS.valueCharactersMax)).replace(/\s+/g, ' ');
  return printable(line.trim()).slice(0, LIMITS.valueCharactersMax);
}
