/** Work that outlasts one HTTP request. The browser polls it for progress, and for messages that it must sign. */
import { newToken } from '#agent/platform/http/guards.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from './errors.ts';
import { UI_LIMITS } from './limits.ts';
import type { Outcome, Pending } from './panels/protocol.ts';

/** The browser that started a job. */
export interface Browser {
  readonly progress: (text: string) => void;
  /** Has the browser sign a message with its key, which never leaves the browser. */
  readonly sign: (message: Uint8Array) => Promise<Uint8Array>;
}

class Job implements Browser {
  readonly id = newToken();
  readonly outcome: Promise<Outcome>;
  #text = '';
  #changed = Promise.withResolvers<undefined>();
  /**
   * The message that waits for the browser's signature. There is at most one at a time, because the job awaits the
   * signature.
   */
  #unsigned: { readonly message: string; readonly resolve: (signature: Uint8Array) => void } | undefined;

  readonly progress = (text: string): void => {
    if (text !== this.#text) this.#changed.resolve(undefined);
    this.#text = text;
  };

  readonly sign = async (message: Uint8Array): Promise<Uint8Array> => {
    const { promise, resolve } = Promise.withResolvers<Uint8Array>();
    this.#unsigned = { message: Buffer.from(message).toString('base64url'), resolve };
    this.#changed.resolve(undefined);
    const signature = await Promise.race([promise, systemClock.sleep(UI_LIMITS.browserMsMax, { ref: false })]);
    if (signature !== undefined) return signature;
    throw new Fault(errors.pageOutOfDate, 'the browser did not sign in time', { next: 'Answer it under Approvals.' });
  };

  constructor(work: (browser: Browser) => Promise<Outcome>) {
    this.outcome = work(this);
  }

  async next(signature?: string): Promise<Outcome | Pending> {
    if (signature !== undefined) {
      this.#unsigned?.resolve(Buffer.from(signature, 'base64url'));
      this.#unsigned = undefined;
    }
    const quiet = systemClock.sleep(UI_LIMITS.pollMsMax, { ref: false });
    const outcome = await Promise.race([this.outcome, this.#changed.promise, quiet]);
    this.#changed = Promise.withResolvers();
    return outcome ?? { job: this.id, progress: this.#text, sign: this.#unsigned?.message };
  }
}

/** The jobs of one session. */
export class Jobs {
  readonly #jobs = new Map<string, Job>();

  start(work: (browser: Browser) => Promise<Outcome>): Promise<Outcome | Pending> {
    const job = new Job(work);
    this.#jobs.set(job.id, job);
    void Promise.allSettled([job.outcome])
      .then(() => systemClock.sleep(UI_LIMITS.browserMsMax, { ref: false }))
      .then(() => this.#jobs.delete(job.id));
    return job.next();
  }

  resume(id: string, signature: string | undefined): Promise<Outcome | Pending> {
    const job = this.#jobs.get(id);
    if (job === undefined) throw new Fault(errors.actionOutcomeUnknown, 'the page lost track of this change');
    return job.next(signature);
  }
}
