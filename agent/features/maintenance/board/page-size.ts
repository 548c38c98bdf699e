/** Explains the crashes of apps on a kernel with memory pages above 4 KiB, such as a Raspberry Pi 5's. Many programs are built for 4 KiB. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { DAY, HOUR, type Millis } from '#core/time/time.ts';
import type { BoardInterface } from './public/schemas.ts';

/** How long after a crash it counts as ongoing. A service that keeps failing records one event an hour. */
const ONGOING_MS = 2 * HOUR;
/** How long a crash is reported, so that an update that failed in the night is still explained in the morning. */
const REPORTED_MS = DAY;
const LOG_LINES = 50;

/** Matches the page-size errors of jemalloc, glibc's loader, and programs that check the page size themselves. */
const PAGE_SIZE_COMPLAINT =
  /unsupported (?:system |host )?page ?size|page ?size (?:mismatch|is not supported)|ELF load command .*not (?:page-|properly )aligned/i;
/** Matches an exit by SIGTRAP, SIGABRT, SIGBUS or SIGSEGV. A container reports a signal as 128 plus its number. */
const MEMORY_FAULT = /exited with code 13[3459]\b|killed by signal (?:SIG)?(?:TRAP|ABRT|BUS|SEGV)\b/;

/**
 * How sure it is that the page size caused a crash. `certain`: the program has named the page size. `possible`: it died
 * of a memory fault, which has other causes too.
 */
type Evidence = 'certain' | 'possible';

/**
 * Returns the evidence that the page size caused a failure, or undefined. `failure` is why the service is failing, and
 * `log` has its last lines on this node.
 */
export function evidenceOf(failure: string, log: readonly string[]): Evidence | undefined {
  if ([failure, ...log].some((line) => PAGE_SIZE_COMPLAINT.test(line))) return 'certain';
  return MEMORY_FAULT.test(failure) ? 'possible' : undefined;
}

export class PageSizeCrashes {
  readonly #platform: Platform;
  readonly #pageBytes: number;
  /** Each service's last failure, if the page size may have caused it. `at` is monotonic time. */
  readonly #crashes = new Map<string, { readonly evidence: Evidence; readonly at: Millis }>();

  constructor(platform: Platform, pageBytes: number) {
    this.#platform = platform;
    this.#pageBytes = pageBytes;
  }

  /**
   * Records whether the page size explains a failing service. `eventText` is the text of this node's event
   * SERVICE_FAILING.
   */
  async examine(eventText: string): Promise<void> {
    const { clock, workloads } = this.#platform;
    const [, name, failure = ''] = /^service (\S+) is failing: (.*)/s.exec(eventText) ?? [];
    if (name === undefined) return;
    // If the log cannot be read, the exit decides alone.
    const log = await workloads.services.logs(name, { lines: LOG_LINES }).catch(() => []);
    const lines = log.map(({ text }) => text);
    const evidence = evidenceOf(failure, lines);
    if (evidence === undefined) this.#crashes.delete(name);
    else this.#crashes.set(name, { evidence, at: clock.mono() });
  }

  problems(interfaces: readonly BoardInterface[]): readonly Problem[] {
    const now = this.#platform.clock.mono();
    for (const [name, { at }] of this.#crashes) if (now - at > REPORTED_MS) this.#crashes.delete(name);
    const setting = interfaces.find(({ name }) => name === '4k-pages');
    // INTERFACE_NEEDS_REBOOT then has the next step.
    if (setting?.state === 'on-after-reboot') return [];

    const { name: node } = this.#platform.members.self();
    const request = { name: 'board.change', input: { enable: ['4k-pages'], disable: [] }, nodes: [node] };
    const change = remedy('repairs', `node interfaces ${node} --enable 4k-pages`, ['approvals.request', request], {
      role: 'admin-key',
    });
    const advice =
      setting?.state === 'off'
        ? advise`Switch the node to 4 KiB pages with ${change}, and reboot it. That makes it slightly slower.`
        : { next: 'Run the app on another node, or use an image that is built for this page size.' };
    const pages = `this machine's ${String(this.#pageBytes / 1_024)} KiB memory pages`;
    return [...this.#crashes].map(([name, { evidence, at }]) => ({
      code: 'PAGE_SIZE_UNSUPPORTED',
      severity: now - at < ONGOING_MS ? 'warning' : 'notice',
      subject: name,
      service: name,
      text:
        evidence === 'certain'
          ? `service ${name} crashed because it does not support ${pages}`
          : `service ${name} crashed, possibly because it does not support ${pages}`,
      ...advice,
    }));
  }
}
