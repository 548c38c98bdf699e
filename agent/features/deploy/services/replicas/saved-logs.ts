/** Keeps the end of each service's log on disk, because Raspberry Pi OS keeps the journal in memory. */
import * as z from 'zod';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { LogQuery, OutputLine } from '#agent/platform/workloads/workloads.ts';
import { HOUR } from '#core/time/time.ts';
import type { NodeReport } from '../public/schemas.ts';
import type { Parts } from '../cluster/parts.ts';

const LINES_SAVED = 200;
/** The cursor of a saved line that the journal no longer has. The whole journal comes after such a line. */
const SAVED = 'saved';
const GAP = '(lines may be missing here: the journal has lost them, as in a power cut)';

const savedLine = z.object({
  at: z.number(),
  text: z.string(),
  cursor: z.string(),
  version: z.string().exactOptional(),
  container: z.string().exactOptional(),
  /** Set on the last line if the service went on running after the save. */
  mayContinue: z.literal(true).exactOptional(),
});
type SavedLine = z.output<typeof savedLine>;

export class SavedLogs {
  readonly #parts: Parts;
  /** When each service's replica first appeared in its present version, and when its log is saved next. */
  readonly #schedule = new Map<string, { readonly version: string; readonly since: number; readonly dueAt: number }>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns lines of a service's log: the saved lines that the journal has lost, then the journal's lines. */
  async read(name: string, query: LogQuery): Promise<readonly OutputLine[]> {
    const { lines, after, container, isFromStart = false } = query;
    const { services } = this.#parts.platform.workloads;
    if (after !== undefined)
      return services.logs(name, after === SAVED ? { ...query, after: undefined, isFromStart: true } : query);
    const present = await services.logs(name, query);
    if (!isFromStart && present.length >= lines) return present;
    // The saved lines after the journal's first lines come with a later request.
    const until = (isFromStart ? present.at(-1)?.at : undefined) ?? query.until ?? Infinity;
    const cursors = new Set(present.map(({ cursor }) => cursor));
    const saved = this.#load(name).filter(({ at }) => at <= until && at >= (query.since ?? 0));
    const own = saved.filter((line) => container === undefined || line.container === container || line.text === GAP);
    const lost = own
      .filter(({ cursor }) => !cursors.has(cursor))
      .map(({ mayContinue: _mayContinue, ...line }) => ({ ...line, cursor: SAVED }));
    const last = own.at(-1);
    const hasLostLast = last !== undefined && last.cursor !== SAVED && !cursors.has(last.cursor);
    const gap = hasLostLast && saved.at(-1)?.mayContinue === true ? [{ at: last.at, text: GAP, cursor: SAVED }] : [];
    const all = [...lost, ...gap, ...present];
    return isFromStart ? all : all.slice(-lines);
  }

  /**
   * Saves a log when its replica starts or leaves, and less and less often in between, to limit wear on the SD card.
   */
  async round({ replicas }: NodeReport): Promise<void> {
    const now = this.#parts.platform.clock.mono();
    for (const { name, version } of replicas) {
      const known = this.#schedule.get(name);
      const { since, dueAt } = known?.version === version ? known : { since: now, dueAt: now };
      if (now < dueAt) continue;
      this.#schedule.set(name, { version, since, dueAt: now + Math.min(now - since, HOUR) });
      await this.#save(name, true);
    }
    for (const name of this.#schedule.keys()) {
      if (replicas.some((each) => each.name === name)) continue;
      if (this.#parts.records.definitions.local.get(name) === undefined) this.#fileOf(name).remove();
      else await this.#save(name);
      this.#schedule.delete(name);
    }
  }

  /** Saves all logs if the system is shutting down. Ignores failures, which must not delay the shutdown. */
  async close({ replicas }: NodeReport): Promise<void> {
    const names = new Set([...this.#schedule.keys(), ...replicas.map(({ name }) => name)]);
    if (names.size > 0 && (await this.#parts.platform.workloads.services.isSystemStopping().catch(() => true)))
      await Promise.allSettled([...names].map((name) => this.#save(name)));
  }

  async #save(name: string, mayContinue?: true): Promise<void> {
    const { workloads, redactor } = this.#parts.platform;
    if (!workloads.services.hasSystemd()) return;
    const lines = await this.read(name, { lines: LINES_SAVED });
    const last = lines.at(-1)?.cursor ?? SAVED;
    const known = this.#load(name).at(-1);
    if (last === SAVED || (last === known?.cursor && mayContinue === known.mayContinue)) return;
    // An admin reads an app's lines unchanged, so those are masked only when they are read.
    const kept = lines.map((line) =>
      line.container === undefined ? { ...line, text: redactor.mask(line.text) } : line,
    );
    this.#fileOf(name).writeJson(kept.map((line) => (line.cursor === last ? { ...line, mayContinue } : line)));
  }

  #load(name: string): readonly SavedLine[] {
    return this.#fileOf(name).readJson((json) => savedLine.array().parse(json)).value ?? [];
  }

  #fileOf(name: string): StateFile {
    return this.#parts.platform.state.file({ name: `log-${name}.json`, isCache: true });
  }
}
