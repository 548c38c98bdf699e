/**
 * Faults are expected errors that are reported to the user. Codes and `effect` are stable API; messages are not. docs/reference/errors.md and `robonet explain
 * CODE` are generated from the catalogue.
 */
import { type Advice, adviceOf } from '#core/errors/advice.ts';
import { catalogue } from '#core/errors/catalogue.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';
import { type LackingRights, parseLackingRights } from '#core/errors/lacking-rights.ts';
import { type DataLoss, parseLosses } from '#core/errors/loss.ts';
import { parseRemedies, type Remedy } from '#core/errors/remedy.ts';

export type FaultCode = keyof typeof catalogue;

/** An error that a feature declares: pass it to `new Fault` in place of a catalogue code. */
export interface DeclaredError extends FaultEntry {
  readonly code: `RN-${string}`;
}

/** Declares a feature's faults, each under a name that says what went wrong. */
export function defineErrors<Name extends string>(
  entries: Readonly<Record<Name, DeclaredError>>,
): Readonly<Record<Name, DeclaredError>> {
  return entries;
}

/**
 * An expected error, with a code and a next step for the user. Only code that does I/O throws it; pure code returns its
 * failures.
 */
export class Fault extends Error {
  override readonly name = 'Fault';
  readonly code: DeclaredError['code'];
  readonly title: string;
  readonly why: string;
  readonly retry: FaultEntry['retry'];
  readonly effect: string;
  readonly changedNothing: boolean;
  readonly next: string;
  /** The commands that `next` names, as data. */
  declare readonly remedies?: readonly Remedy[];
  /** The passages of `next` that only a terminal can follow. */
  declare readonly inTerminal?: readonly string[];
  readonly exit: ExitCode;
  /** The data that the call would lose. Set when the call was refused because it did not accept these losses. */
  declare readonly losses?: readonly DataLoss[];
  /** Set when the call was refused for lack of an admin's key, and an approval can replace that key. */
  declare readonly lacking?: LackingRights;

  /**
   * @param message what went wrong, subject first, with the numbers ("frame of 9 437 184 bytes exceeds the limit of …")
   * @param particulars override the catalogue's general `effect`, `next` and `retry` with what is known here; an `effect` needs its own `changedNothing`, and a `next` its own `remedies`
   */
  constructor(
    kind: FaultCode | DeclaredError,
    message: string,
    particulars: {
      effect?: string;
      changedNothing?: boolean;
      next?: Advice | string | undefined;
      remedies?: Advice['remedies'];
      inTerminal?: Advice['inTerminal'];
      retry?: FaultEntry['retry'];
      cause?: unknown;
      losses?: readonly DataLoss[] | undefined;
      lacking?: LackingRights | undefined;
    } = {},
  ) {
    super(message, particulars.cause === undefined ? undefined : { cause: particulars.cause });
    const entry: DeclaredError = typeof kind === 'string' ? { ...catalogue[kind], code: kind } : kind;
    this.code = entry.code;
    this.why = entry.why;
    this.title = entry.title;
    this.retry = particulars.retry ?? entry.retry;
    this.effect = particulars.effect ?? entry.effect;
    this.changedNothing = (particulars.effect === undefined ? entry : particulars).changedNothing ?? false;
    const given = particulars.next ?? entry;
    const { next, remedies, inTerminal } = adviceOf(
      typeof given === 'string' ? { ...particulars, next: given } : given,
    );
    this.next = next;
    if (remedies !== undefined) this.remedies = remedies;
    if (inTerminal !== undefined) this.inTerminal = inTerminal;
    this.exit = entry.exit;
    if (particulars.losses !== undefined) this.losses = particulars.losses;
    if (particulars.lacking !== undefined) this.lacking = particulars.lacking;
  }
}

/** Whether an untrusted string is a code of the catalogue. */
export function isFaultCode(code: string): code is FaultCode {
  return Object.hasOwn(catalogue, code);
}

/** Whether `error` is a Fault, and has `code` if one is given. Use this instead of comparing messages or classes. */
export function isFault(error: unknown, code?: DeclaredError['code']): error is Fault {
  return error instanceof Error && error.name === 'Fault' && (code === undefined || (error as Fault).code === code);
}

/** Whether `error` is a Fault with one of `codes`. */
export function isFaultAmong(error: unknown, codes: readonly DeclaredError['code'][]): error is Fault {
  return isFault(error) && codes.includes(error.code);
}

/** A handler for `.catch` that turns a Fault into undefined, and rethrows any other error as a bug. */
export function ignoreFault(error: unknown): undefined {
  if (!isFault(error)) throw error;
  return undefined;
}

/** Returns a copy of the fault whose `effect` adds that the command's earlier steps stay in effect. */
export function afterEarlierSteps(fault: Fault): Fault {
  const effect = `The earlier steps of this command stay in effect. In the step that failed, ${fault.effect.charAt(0).toLowerCase()}${fault.effect.slice(1)}`;
  return new Fault(fault, fault.message, { effect, cause: fault.cause ?? fault, losses: fault.losses });
}

/** Rebuilds a fault from the error report of the agent or of another node. */
export function faultFromReport(report: unknown): Fault {
  const fields: Readonly<Record<string, unknown>> = typeof report === 'object' ? { ...report } : {};
  const text = (name: string): string => (typeof fields[name] === 'string' ? fields[name] : '');
  const code = text('code');
  const message = text('message');
  const effect = text('effect');
  const exit = Object.values(EXIT).find((known) => known === fields['exit'] && known !== EXIT.ok);
  const retry = (['never', 'later', 'now'] as const).find((known) => known === fields['retry']);
  const changedNothing = fields['changedNothing'] === true;
  const losses = parseLosses(fields['losses']);
  const inTerminal = [fields['inTerminal']].flat().filter((passage) => typeof passage === 'string');
  const advice = { next: text('next'), remedies: parseRemedies(fields['remedies']), inTerminal };
  if (isFaultCode(code))
    return new Fault(code, message, {
      effect,
      changedNothing,
      ...advice,
      retry: retry ?? catalogue[code].retry,
      losses,
      lacking: parseLackingRights(fields['lacking']),
    });
  if (code.startsWith('RN-') && exit !== undefined && retry !== undefined)
    return new Fault(
      { code: `RN-${code.slice(3)}`, title: message, why: '', effect, changedNothing, ...advice, retry, exit },
      message,
      { losses },
    );
  return new Fault(
    ERROR_CODE.agentResponseUnreadable,
    `the agent reports ${code === '' ? 'an error' : code}: ${message}`,
  );
}
