/** What `provision --watch --json` has reported: its latest activity, and the machines that it could not finish. Pure. */
import * as z from 'zod';
import { FAILURE_SHOWN_MS, REPORTS_SHOWN } from '#agent/features/cluster/onboarding/public/limits.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { printable } from '#core/terminal/table.ts';

const REPORT_CHARACTERS_MAX = 500;
/**
 * The error codes of a machine that may not be the owner's: it was unreachable, did not accept the key, or is in
 * another mesh. They are not reported as problems.
 */
const NOT_OURS: ReadonlySet<string> = new Set([
  ERROR_CODE.hostUnreachable,
  ERROR_CODE.hostKeyChanged,
  ERROR_CODE.hostKeyUnknown,
  ERROR_CODE.knownHostsUnreadable,
  ERROR_CODE.hostKeyRevoked,
  ERROR_CODE.loginRefused,
  ERROR_CODE.hostInAnotherMesh,
]);

const failure = z.object({ code: z.string(), message: z.string() });
const watchEvent = z.object({
  event: z.string(),
  address: z.string().nullable(),
  name: z.string().nullable(),
  maker: z.string().nullable(),
  text: z.string(),
  outcome: z
    .object({ error: failure.optional(), result: z.string().optional(), fingerprint: z.string().nullish() })
    .nullable(),
});
type WatchEvent = z.infer<typeof watchEvent>;

export class WatchLog {
  /** The fingerprints of the machines that have joined. The role removes each once it has recorded it. */
  readonly joined = new Set<string>();
  /** The latest lines of activity, oldest first. */
  #reports: readonly string[] = [];
  /** The last failure of each machine, by its address. `at` is a monotonic time. */
  readonly #failures = new Map<string, { readonly text: string; readonly code: string; readonly at: number }>();

  get reports(): readonly string[] {
    return this.#reports;
  }

  /**
   * Records one line of output, in JSON or plain text. Returns the text to log, or undefined if it repeats the previous
   * text.
   */
  add(line: string, now: number): string | undefined {
    const document = jsonOf(line);
    const event = watchEvent.safeParse(document).data;
    if (event !== undefined) this.#recordOutcome(event, now);
    const error = z.object({ error: failure }).safeParse(document).data?.error;
    const text = printable(event === undefined ? (error?.message ?? line) : reportOf(event)).slice(
      0,
      REPORT_CHARACTERS_MAX,
    );
    if (text === this.#reports.at(-1)) return undefined;
    this.#reports = [...this.#reports, text].slice(-REPORTS_SHOWN);
    return text;
  }

  problems(now: number, isMember: (address: string) => boolean): readonly Problem[] {
    for (const [address, { at }] of this.#failures)
      if (isMember(address) || now - at > FAILURE_SHOWN_MS) this.#failures.delete(address);
    return [...this.#failures].map(([address, { text, code }]) => ({
      code: 'COLONIZE_FAILED',
      severity: 'warning',
      scope: 'mesh',
      subject: address,
      text,
      next:
        code === ERROR_CODE.sudoPasswordRefused
          ? 'Run `robonet colonize on` again, and add --ask-sudo-password to its options.'
          : 'Fix the cause on that machine. It is tried again by itself; `robonet colonize` shows the attempts.',
    }));
  }

  #recordOutcome({ address, name, outcome }: WatchEvent, now: number): void {
    if (address === null || outcome === null) return;
    const { error, result, fingerprint } = outcome;
    if (result === 'joined' && fingerprint != null) this.joined.add(fingerprint);
    if (error === undefined) this.#failures.delete(address);
    else if (!NOT_OURS.has(error.code)) {
      const text = `the new machine ${name ?? address} has not joined: ${error.message}`;
      this.#failures.set(address, { text: printable(text).slice(0, REPORT_CHARACTERS_MAX), code: error.code, at: now });
    }
  }
}

function reportOf({ event, address, name, maker, text }: WatchEvent): string {
  const details = [address, maker].filter((detail) => detail !== null).join(', ');
  const machine = address === null ? 'this machine' : `${name ?? address} (${details})`;
  return `${machine}: ${event === 'left' ? 'not provisioned: ' : ''}${text}`;
}
