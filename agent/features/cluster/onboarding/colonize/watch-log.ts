/** What `provision --watch --json` has reported: its latest activity, and how far each machine has come. Pure. */
import * as z from 'zod';
import { FAILURE_SHOWN_MS, MACHINES_SHOWN, REPORTS_SHOWN } from '#agent/features/cluster/onboarding/public/limits.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { printable } from '#core/terminal/table.ts';
import { ADOPTION_BEGUN } from '#provisioner/watch/wording.ts';
import { hostKeyFingerprint, type MachineView } from '../public/assignment.ts';

const REPORT_CHARACTERS_MAX = 500;
/**
 * The error codes of a machine that may not be the owner's: it was unreachable, did not accept the key, or is in
 * another mesh.
 */
const NOT_OURS: ReadonlySet<string> = new Set([
  ERROR_CODE.hostUnreachable,
  ERROR_CODE.keyExchangeFailed,
  ERROR_CODE.hostKeyChanged,
  ERROR_CODE.hostKeyUnknown,
  ERROR_CODE.knownHostsUnreadable,
  ERROR_CODE.hostKeyRevoked,
  ERROR_CODE.loginRefused,
  ERROR_CODE.hostInAnotherMesh,
]);

const LOGIN_REFUSED = 'it refused the login: it has another user name, or lacks the key line';

/** What the owner reads during a step of the provisioner. */
const STEP_TEXTS: Readonly<Record<string, string>> = {
  'install-podman': 'installing Podman',
  'configure-host': 'changing its settings',
  'make-invitation': 'joining the mesh',
  'join-mesh': 'joining the mesh',
  'confirm-membership': 'joining the mesh',
  'close-staging': 'finishing',
};

const failure = z.object({ code: z.string(), message: z.string() });
const watchEvent = z.object({
  event: z.string(),
  address: z.string().nullable(),
  name: z.string().nullable(),
  mac: z.string().nullable(),
  maker: z.string().nullable(),
  text: z.string(),
  step: z.string().optional(),
  progress: z.number().optional(),
  outcome: z
    .object({
      error: failure.optional(),
      fingerprint: z.string().nullish(),
      hostKey: hostKeyFingerprint.optional().catch(undefined),
      isProven: z.boolean().default(false),
      leftovers: z.array(z.string()).default([]),
    })
    .nullable(),
});
type WatchEvent = z.infer<typeof watchEvent>;

export interface Machine extends MachineView {
  /** The MAC address, or else the IP address. */
  readonly id: string;
  /** The monotonic time of the last report. */
  readonly at: number;
  /** The fingerprint of its identity, once it is a member. */
  readonly fingerprint?: string | undefined;
  /** Whether it has proved to be the owner's. Such a member is `installing` until `markConfirmed`. */
  readonly isProven?: boolean;
  readonly errorCode?: string;
  /** What could not be removed from it after it joined. */
  readonly leftovers?: readonly string[];
}

export class WatchLog {
  /** The latest lines of activity, oldest first. */
  #reports: readonly string[] = [];
  /** By `id`, in the order of their last report. */
  readonly #machines = new Map<string, Machine>();
  /** The fingerprints of the proven members that the role has not recorded yet. */
  readonly #unrecorded = new Set<string>();

  get reports(): readonly string[] {
    return this.#reports;
  }

  get unrecorded(): readonly string[] {
    return [...this.#unrecorded];
  }

  /**
   * Records one line of output, in JSON or plain text. Returns the text to log, or undefined if it is only progress or
   * repeats the previous text.
   */
  add(line: string, now: number): string | undefined {
    const document = jsonOf(line);
    const event = watchEvent.safeParse(document).data;
    if (event !== undefined) this.#follow(event, now);
    if (event?.event === 'step') return undefined;
    if (event?.outcome != null) {
      const begun = shown(reportOf({ ...event, text: ADOPTION_BEGUN, outcome: null }));
      this.#reports = this.#reports.filter((report) => report !== begun);
    }
    const error = z.object({ error: failure }).safeParse(document).data?.error;
    const text = shown(event === undefined ? (error?.message ?? line) : reportOf(event));
    if (text === this.#reports.at(-1)) return undefined;
    this.#reports = [...this.#reports, text].slice(-REPORTS_SHOWN);
    return text;
  }

  markConfirmed(fingerprint: string): void {
    this.#unrecorded.delete(fingerprint);
    for (const machine of this.#machines.values())
      if (machine.fingerprint === fingerprint)
        this.#machines.set(machine.id, { ...machine, state: 'confirmed', text: 'it has joined, and is confirmed' });
  }

  /** Forgets the attempts that ended with the provisioner. The next one repeats them. */
  dropUnfinished(): void {
    for (const { id, state, fingerprint } of this.#machines.values())
      if (state === 'installing' && fingerprint === undefined) this.#machines.delete(id);
  }

  /** Returns the machines, latest first. An obstacle is dropped once its machine has joined in another way. */
  machines(now: number, isMember: (address: string) => boolean): readonly Machine[] {
    for (const { id, at, address, state, fingerprint, leftovers = [] } of this.#machines.values()) {
      const isObstacle = state !== 'installing' && fingerprint === undefined && leftovers.length === 0;
      const isObsolete = isObstacle && isMember(address);
      if (isObsolete || now - at > FAILURE_SHOWN_MS) this.#machines.delete(id);
    }
    return [...this.#machines.values()].reverse();
  }

  #follow(event: WatchEvent, at: number): void {
    const { address, name, mac } = event;
    const id = mac ?? address;
    if (id === null || address === null) return;
    const news = newsOf(event, this.#machines.get(id));
    if (news === undefined) return;
    this.#machines.delete(id);
    this.#machines.set(id, { ...news, id, at, address, name: shown(name ?? address), text: shown(news.text) });
    if (news.isProven === true && news.fingerprint !== undefined) this.#unrecorded.add(news.fingerprint);
    if (this.#machines.size <= MACHINES_SHOWN) return;
    const all = [...this.#machines.values()];
    this.#machines.delete((all.find(({ state }) => state === 'skipped') ?? all[0])?.id ?? '');
  }
}

/** Returns what an event says about its machine, or undefined if that is nothing new. */
function newsOf(
  { event, step = '', progress, outcome }: WatchEvent,
  before: Machine | undefined,
): Omit<Machine, 'id' | 'at' | 'name' | 'address'> | undefined {
  if (event === 'step') return { state: 'installing', text: STEP_TEXTS[step] ?? 'installing roboNet', progress };
  // A known obstacle stays while the machine is tried again.
  if (event === 'adopting' && before === undefined) return { state: 'installing', text: 'logging in', progress: 0 };
  if (outcome === null) return undefined;
  const { error, hostKey, isProven, leftovers } = outcome;
  if (error === undefined) {
    const member = { hostKey, isProven, leftovers, fingerprint: outcome.fingerprint ?? undefined };
    return isProven
      ? { ...member, state: 'installing', text: 'being confirmed', progress: 1 }
      : { ...member, state: 'joined', text: 'it has joined without proving that it is yours' };
  }
  const failed = { hostKey, isProven, leftovers, errorCode: error.code, text: error.message };
  if (error.code === ERROR_CODE.hostUnproven && hostKey !== undefined)
    return {
      ...failed,
      state: 'listed',
      text: 'it accepts the SSH key, but lacks the secret at the end of the key line',
    };
  if (error.code === ERROR_CODE.loginRefused)
    return {
      ...failed,
      state: 'skipped',
      text: LOGIN_REFUSED,
    };
  return { ...failed, state: NOT_OURS.has(error.code) && !isProven ? 'skipped' : 'failed' };
}

const shown = (text: string): string => printable(text).slice(0, REPORT_CHARACTERS_MAX);

function reportOf({ event, address, name, maker, text, outcome }: WatchEvent): string {
  // The provisioner's own advice names options that the role does not have.
  const news = outcome?.error?.code === ERROR_CODE.loginRefused ? LOGIN_REFUSED : text;
  const details = [address, maker].filter((detail) => detail !== null).join(', ');
  const machine = address === null ? 'this machine' : `${name ?? address} (${details})`;
  return `${machine}: ${event === 'left' ? 'not provisioned: ' : ''}${news}`;
}
