/**
 * The schedules of this node: kept durably, run at their times, and told of. Loaded when there is one.
 *
 * Invariants: what runs is what a person has seen and confirmed; no schedule runs twice at one time; an order is on the disk before the mesh hears of it, so that no restart begins it again.
 */
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import type { Millis } from '#core/time/time.ts';
import type { DriverClock } from '#mesh/driver/clock.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { type Graph, graphId, stepOf } from '#agent/features/plans/graph.ts';
import type { Gathered } from '#agent/features/plans/findings.ts';
import { carryOut, followOrder, type Ways } from './carry-out.ts';
import { draftOf } from './draft.ts';
import { dueOf } from './due.ts';
import { ended, unlessUnheard } from './judge.ts';
import { SCHEDULE_LIMITS as LIMITS } from '#agent/features/plans/limits.ts';
import { meaningLost, meantBy } from './meant.ts';
import { ScheduleFile } from './schedule-file.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { type Answers, type Draft, isOrder, type Kept, type RunEnd, type ScheduleView, timingOf } from './schedule.ts';
import { nextTime, timingWords } from '#agent/features/plans/timing.ts';

export interface SchedulesOptions {
  readonly mesh: Pick<MeshNode, 'status' | 'policy' | 'record'>;
  readonly ways: Omit<Ways, 'pause'>;
  readonly clock: DriverClock;
  readonly path: string;
  readonly log: Log;
}

export class Schedules {
  readonly #options: SchedulesOptions;
  readonly #ways: Ways;
  readonly #file: ScheduleFile;
  readonly #kept = new Map<string, Kept>();
  readonly #running = new Set<string>();
  /** What nodes said last; a restart forgets it. */
  readonly #answers = new Map<string, Gathered>();
  /** When each was last written, and whether it has changed since. */
  readonly #written = new Map<string, { readonly at: Millis; readonly isStale: boolean }>();
  readonly #stopping = new AbortController();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SchedulesOptions) {
    this.#options = options;
    this.#file = new ScheduleFile(options.path);
    this.#ways = { ...options.ways, pause: async (span) => this.#pause(span) };
  }

  /** Go on where the last run of the agent ended. */
  start(): void {
    const { schedules, damage } = this.#file.read();
    if (damage !== null) {
      const text = `${damage}. ${String(schedules.length)} schedule${schedules.length === 1 ? ' is' : 's are'} left: say again what is missing in \`robonet schedule\``;
      this.#options.mesh.record({ code: 'SCHEDULES_DAMAGED', severity: 'warning', text });
    }
    const now = this.#now();
    for (const one of schedules) {
      this.#kept.set(one.id, one);
      this.#written.set(one.id, { at: now, isStale: false });
      if (one.ordering !== null) void this.#run(one.id, one.ordering.at, () => this.#resume(one));
    }
    this.#wake(LIMITS.settleMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#stopping.abort();
    for (const [id, { isStale }] of this.#written) if (isStale) this.#write(id);
    this.#file.close();
  }

  /** What keeping it would mean; nothing is kept. */
  draft(steps: Graph): Draft {
    return draftOf(steps, this.#options.mesh, this.#now());
  }

  /** Durable when it returns. The same plan is kept once. */
  add(sentence: string, steps: Graph): ScheduleView {
    this.draft(steps); // what cannot run now is refused while a person is there
    const id = graphId(steps);
    const known = this.#kept.get(id);
    if (known !== undefined) return this.#view(known);
    if (this.#kept.size >= LIMITS.schedulesMax) throw new Fault('RN-TASK-012', `this node keeps ${String(this.#kept.size)} schedules`);
    const now = this.#now();
    const meant = meantBy(steps, this.#options.mesh.status());
    const added: Kept = { id, sentence, steps, meant, zone: systemTimeZone(), addedAt: now, served: now, ordering: null, last: null, told: null };
    this.#file.keep(added);
    this.#kept.set(id, added);
    this.#written.set(id, { at: now, isStale: false });
    this.#wake(0);
    return this.#view(added);
  }

  remove(typed: string): ScheduleView {
    const { id } = this.#find(typed);
    const view = this.#view(this.#find(id));
    this.#file.remove(id);
    for (const map of [this.#kept, this.#written, this.#answers]) map.delete(id);
    return view;
  }

  /** Begin it now, unless it runs already. */
  runNow(typed: string): ScheduleView {
    const { id } = this.#find(typed);
    this.#begin(id);
    return this.#view(this.#find(id));
  }

  /** A person has read what it tells. */
  dismiss(typed: string): ScheduleView {
    const { id } = this.#find(typed);
    this.#change(id, { told: null }, true);
    return this.#view(this.#find(id));
  }

  list(): readonly ScheduleView[] {
    return [...this.#kept.values()].map((one) => this.#view(one)).sort((a, b) => a.nextAt - b.nextAt);
  }

  show(typed: string): { readonly schedule: ScheduleView; readonly answers: Answers | null } {
    const one = this.#find(typed);
    const answers = this.#answers.get(one.id);
    return { schedule: this.#view(one), answers: answers === undefined ? null : [...answers] };
  }

  // ---- time ------------------------------------------------------------------------------------------------------------

  #now(): Millis {
    return Math.round(this.#options.clock.now().wall);
  }

  #wake(span: Millis): void {
    clearTimeout(this.#timer);
    if (this.#stopping.signal.aborted || this.#kept.size === 0) return;
    this.#timer = setTimeout(() => {
      this.#look();
    }, this.#options.clock.realDelay(span)).unref();
  }

  #look(): void {
    const now = this.#now();
    let wait = LIMITS.lookMs;
    for (const one of this.#kept.values()) {
      if (this.#running.has(one.id)) continue;
      const due = dueOf(timingOf(one.steps), isOrder(one.steps), one.served, now, one.zone);
      if (due.kind === 'run' && this.#busyCount() < LIMITS.runningMax) this.#begin(one.id);
      else if (due.kind === 'missed') this.#miss(one, now, due.at);
      else if (due.kind === 'wait') {
        if (due.served !== one.served) this.#change(one.id, { served: due.served }, false);
        wait = Math.min(wait, due.until - now);
      }
    }
    // A timer may be early by a little.
    this.#wake(Math.max(wait, LIMITS.lookMsMin));
  }

  /** An order that is with the mesh may wait there for hours, and costs this node nothing meanwhile. */
  #busyCount(): number {
    return [...this.#running].filter((id) => this.#kept.get(id)?.ordering?.request == null).length;
  }

  #miss(one: Kept, now: Millis, at: Millis): void {
    const text = 'left out, because this node was away at its time: an order is not made up for';
    const told = stepOf(one.steps, 'tell') === undefined ? one.told : { since: one.told?.since ?? now, text };
    this.#change(one.id, { served: now, told }, true);
    this.#options.mesh.record({ code: 'SCHEDULE_MISSED', severity: 'warning', text: `"${one.sentence}": ${text}`, data: { schedule: one.id, at } });
  }

  // ---- runs ------------------------------------------------------------------------------------------------------------

  #begin(id: string): void {
    if (this.#running.has(id)) return;
    const one = this.#find(id);
    const at = this.#now();
    void this.#run(id, at, async () => {
      const lost = meaningLost(one.meant, this.#options.mesh.status());
      if (lost !== undefined) throw new Fault('RN-TASK-007', lost);
      const isOrdered = isOrder(one.steps);
      this.#change(id, { served: Math.max(at, one.served), ordering: isOrdered ? { at, request: null } : null }, isOrdered);
      const act: Ways['act'] = async (request) => {
        if (!this.#kept.has(id)) throw new Fault('RN-TASK-011', 'it was removed while the nodes were asked');
        return this.#ways.act(request);
      };
      const { end, gathered } = await carryOut(one, { ...this.#ways, act }, (request) => {
        this.#change(id, { ordering: { at, request } }, true);
      });
      if (this.#kept.has(id)) this.#answers.set(id, gathered);
      return isOrdered || one.told === null ? end : unlessUnheard(end, one.last?.nodes ?? [], gathered);
    });
  }

  /** An order that was under way when the agent ended. */
  async #resume({ steps, ordering }: Kept): Promise<RunEnd> {
    if (ordering?.request != null) return followOrder(steps, ordering.request, this.#ways);
    return ended(
      stepOf(steps, 'tell') === undefined ? 'failed' : 'told',
      'the agent ended while it asked the mesh: `robonet audit` says whether anything was done; it is not repeated',
    );
  }

  async #run(id: string, at: Millis, work: () => Promise<RunEnd>): Promise<void> {
    this.#running.add(id);
    let end: RunEnd;
    try {
      end = await work();
    } catch (error) {
      if (this.#stopping.signal.aborted) return;
      if (!isFault(error)) this.#options.log('error', `schedule ${id}: ${String(error)}`);
      end = ended('failed', error instanceof Error ? error.message : String(error));
    } finally {
      this.#running.delete(id);
    }
    // The agent stops, and goes on with it later; or somebody has removed it meanwhile.
    if (this.#stopping.signal.aborted || !this.#kept.has(id)) return;
    this.#finish(id, at, end);
    this.#wake(0);
  }

  #finish(id: string, at: Millis, end: RunEnd): void {
    const one = this.#find(id);
    const now = this.#now();
    const hasTell = stepOf(one.steps, 'tell') !== undefined;
    // Who wants to be told must hear it, too, when nobody can say how things are.
    const isHeld = end.state === 'told' || (end.state === 'failed' && hasTell);
    const isSame = one.last?.state === end.state && one.last.nodes.join(' ') === end.nodes.join(' ') && (one.told !== null) === isHeld;
    const isNews = !isSame || isOrder(one.steps);
    // Times that came while it ran are not made up for. A board without a battery comes back from its reboot with a clock that is behind.
    this.#change(
      id,
      {
        served: Math.max(now, one.served),
        ordering: null,
        last: { ...end, at, tookMs: Math.max(0, now - at) },
        told: isHeld ? { since: one.told?.since ?? now, text: end.text } : null,
      },
      isNews,
    );
    if (isNews) this.#tell(one, end);
  }

  #tell({ id, sentence }: Kept, { state, text }: RunEnd): void {
    const { mesh } = this.#options;
    const event = { text: `"${sentence}": ${text}`, data: { schedule: id } };
    if (state === 'told') mesh.record({ code: 'SCHEDULE_TELLS', severity: 'warning', ...event });
    else if (state === 'failed') mesh.record({ code: 'SCHEDULE_FAILED', severity: 'warning', ...event });
    else mesh.record({ code: 'SCHEDULE_RAN', severity: 'notice', ...event });
  }

  // ---- memory ----------------------------------------------------------------------------------------------------------

  /** What is no news reaches the disk once an hour: cards wear out. */
  #change(id: string, change: Partial<Kept>, isNews: boolean): void {
    const one = this.#kept.get(id);
    if (one === undefined) return;
    this.#kept.set(id, { ...one, ...change });
    const at = this.#written.get(id)?.at ?? 0;
    this.#written.set(id, { at, isStale: true });
    if (isNews || Math.abs(this.#now() - at) > LIMITS.writtenMsMax) this.#write(id);
  }

  #write(id: string): void {
    const one = this.#kept.get(id);
    if (one === undefined) return;
    try {
      this.#file.keep(one);
      this.#written.set(id, { at: this.#now(), isStale: false });
    } catch (error) {
      if (!isFault(error)) throw error;
      // An order that is not on the disk would begin again after a restart.
      if (one.ordering?.request === null) throw error;
      this.#options.log('warning', `what came of a schedule is kept in memory only: ${error.message}`);
    }
  }

  #find(typed: string): Kept {
    const found = [...this.#kept.values()].filter(({ id }) => id.startsWith(typed));
    const [one] = found;
    if (one === undefined || found.length > 1)
      throw new Fault('RN-TASK-011', `${found.length === 0 ? 'no schedule has' : 'several schedules have'} a number that begins with "${typed}"`);
    return one;
  }

  #view({ id, sentence, steps, served, last, told, zone }: Kept): ScheduleView {
    const timing = timingOf(steps);
    const nextAt = nextTime(timing, Math.max(this.#now(), served), zone);
    return { id, sentence, steps, when: timingWords(timing), nextAt, running: this.#running.has(id), last, told };
  }

  #pause(span: Millis): Promise<void> {
    const { signal } = this.#stopping;
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        clearTimeout(timer);
        reject(new Fault('RN-AGENT-001', 'the agent stops'));
      };
      const timer = setTimeout(() => {
        signal.removeEventListener('abort', stop);
        resolve();
      }, this.#options.clock.realDelay(span));
      if (signal.aborted) stop();
      else signal.addEventListener('abort', stop, { once: true });
    });
  }
}
