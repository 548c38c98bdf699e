/** Runs on every node, and evaluates and delivers alerts while the node is the coordinator. */
import { hash, randomBytes } from 'node:crypto';
import type { OutputOf, ParsedInputOf, Rpc } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { NEWCOMER_QUESTION } from '#agent/platform/peers/newcomers.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { backoffMs } from '#core/time/backoff.ts';
import { HOUR } from '#core/time/time.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import type { AlertStore } from './alert-store.ts';
import { BLACKOUT_RULE, findBlackout } from './blackout.ts';
import { canAcknowledge, evaluate, isSilenced, newAlert, queued, receiverKey, receiverName, viewOf } from './engine.ts';
import { errors } from './errors.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { MeshWatch } from './mesh-watch.ts';
import type { Alert, Receiver } from './records.ts';
import { send } from './sender.ts';

type Notification = ParsedInputOf<Rpc['alerts.publish']>;

const idOf = ({ id, sequence }: Alert): string => `${id} ${String(sequence)}`;
const notificationId = (source: string, key: string): string =>
  hash('sha256', JSON.stringify([source, key])).slice(0, 12);

export class Coordinator {
  readonly #platform: Platform;
  readonly #store: AlertStore;
  readonly #mesh: MeshWatch;
  /**
   * The next delivery attempt and the failure count, by receiver key. `at` is infinite while an attempt is under way,
   * so a receiver gets one alert at a time.
   */
  readonly #nextAttempt = new Map<
    string,
    { readonly at: number; readonly failures: number; readonly isThrottled?: boolean }
  >();
  /** When this node first tried to deliver each alert, on the monotonic clock, by alert id and sequence. */
  #firstTried = new Map<string, number>();
  /**
   * The deliveries that have failed on this node, by alert id, sequence and receiver. Each lists the e-mail recipients
   * who already have the message.
   */
  readonly #reached = new Map<string, readonly string[]>();
  #storeFailingSince: number | undefined;
  #blackoutKeys: readonly string[] = [];
  /** The subjects of the open questions that are queued, so that pruning the history does not repeat them. */
  #askedAbout: readonly string[] = [];
  #role: 'none' | 'leader' | 'deputy' = 'none';
  #running: Promise<void> = Promise.resolve();
  #waiting: Promise<void> | undefined;

  constructor(platform: Platform, store: AlertStore, mesh: MeshWatch) {
    this.#platform = platform;
    this.#store = store;
    this.#mesh = mesh;
  }

  /** Schedules a round of evaluating and delivering alerts. Resolves after a round that began after this call. */
  run(): Promise<void> {
    this.#waiting ??= this.#running.then(async () => {
      this.#waiting = undefined;
      if (!this.#platform.signal.aborted)
        await this.#platform.health.loop('evaluating alerts').run(() => this.#round());
    });
    this.#running = this.#waiting;
    return this.#running;
  }

  async acknowledge(id: string, by: string | null, unsigned: Alert['unsigned'] = null): Promise<Alert> {
    await this.#ensureCoordinating();
    const alert = this.#store.get(id);
    if (alert === undefined || (by !== null && !canAcknowledge(alert)))
      throw new Fault(errors.alertRuleNotFound, `alert ${id} is not firing`);
    const acknowledged = { ...alert, acknowledgedBy: by, unsigned, hasNews: false };
    this.#store.set(acknowledged);
    await this.run();
    return acknowledged;
  }

  get isCoordinating(): boolean {
    return this.#mesh.coordinator?.self === true;
  }

  async publish(notification: Notification): Promise<OutputOf<Rpc['alerts.publish']>> {
    await this.#ensureCoordinating();
    const published = this.#queue(notification);
    await this.run();
    return published;
  }

  #queue({ source, key, summary, severity }: Notification): OutputOf<Rpc['alerts.publish']> {
    const { settings, silences } = this.#store;
    const id = notificationId(source, key);
    const now = this.#platform.clock.now().wall;
    const fresh = newAlert({ id, rule: source, state: 'notification', severity, summary, startedAt: now });
    const alert = queued(fresh, isSilenced(fresh, silences, now) ? [] : settings.receivers, now);
    if (this.#store.get(id) === undefined) {
      if (this.#store.list().filter(({ pending }) => Object.keys(pending).length > 0).length >= LIMITS.historyMax)
        throw new Fault(
          errors.alertsUnavailable,
          `${String(LIMITS.historyMax)} notifications are already waiting for delivery`,
        );
      this.#store.set(alert);
    }
    return {
      id,
      receivers: settings.receivers
        .filter((receiver) => receiverKey(receiver) in alert.pending)
        .map((receiver) => receiverName(receiver, settings)),
    };
  }

  async #ensureCoordinating(): Promise<void> {
    await this.run();
    if (this.#role === 'none') throw new Fault(errors.alertsUnavailable, 'the leader has changed');
  }

  async #round(): Promise<void> {
    const store = this.#store;
    const mesh = this.#mesh;
    mesh.refresh();
    const role = mesh.coordinator?.self !== true ? 'none' : mesh.hasLeader ? 'leader' : 'deputy';
    if (mesh.hasLeader && role !== this.#role && (role === 'leader' || store.unsaved.length > 0)) {
      if (!(await this.#tryStore(() => store.sync()))) return;
      if (this.#role === 'deputy') store.discardRedundant();
    }
    // A node that coordinates without a leader (a deputy) keeps that role through the election that ends an outage, so
    // that it then hands over its alerts.
    if (mesh.hasLeader || this.#role !== 'deputy') this.#role = role;
    if (role === 'none') mesh.problems.reset();
    else this.#evaluate();
    if (role === 'leader') {
      this.#reportBlackout();
      this.#askAboutNewcomers();
    }
    // An alert is stored before it is sent, so the next leader continues with the same id.
    if (mesh.hasLeader && !(await this.#save())) return;
    if (role !== 'none') this.#deliver();
    if (role === 'leader' && store.unsaved.length === 0)
      await this.#tryStore(() => store.prune(this.#platform.clock.now().wall));
  }

  async #save(): Promise<boolean> {
    const saving = this.#platform.health.loop('storing alerts');
    return this.#tryStore(async () => {
      try {
        await this.#store.save();
        saving.succeeded();
        this.#storeFailingSince = undefined;
      } catch (error) {
        saving.failed(error);
        throw error;
      }
    });
  }

  #reportBlackout(): void {
    const blackout = findBlackout(this.#platform.members.list(), this.#mesh.problems.checks);
    const [key] = blackout?.keys ?? [];
    if (blackout === undefined || key === undefined) return;
    const isReported = blackout.keys.some(
      (each) => this.#blackoutKeys.includes(each) || this.#store.get(notificationId(BLACKOUT_RULE, each)) !== undefined,
    );
    if (!isReported) this.#queue({ source: BLACKOUT_RULE, severity: 'critical', key, summary: blackout.summary });
    this.#blackoutKeys = blackout.keys;
  }

  /** Sends the question whether a new machine is the owner's, once for each machine. */
  #askAboutNewcomers(): void {
    const questions = this.#mesh.problems.problems.filter(({ problem }) => problem.code === NEWCOMER_QUESTION);
    for (const { problem } of questions) {
      const key = problem.subject ?? '';
      const summary = `Is it yours? On your network, ${problem.text}. Answer on the roboNet page, or see \`robonet status\`.`;
      if (!this.#askedAbout.includes(key)) this.#queue({ source: 'new-machine', severity: 'notice', key, summary });
    }
    this.#askedAbout = questions.map(({ problem }) => problem.subject ?? '');
  }

  /**
   * Runs a write to the key-value store, and returns whether delivery may proceed. It returns false only for a short
   * time while the quorum is in doubt, because a full store or a leader that cannot write must not hold back alerts.
   */
  async #tryStore(action: () => Promise<void>): Promise<boolean> {
    try {
      await action();
      return true;
    } catch (error) {
      this.#log(error);
      const { mono } = this.#platform.clock.now();
      this.#storeFailingSince ??= mono;
      if (mono - this.#storeFailingSince >= LIMITS.unstoredMs) return true;
      return !isFault(error, STORE_ERRORS.unavailable) && !isFault(error, STORE_ERRORS.unknownOutcome);
    }
  }

  #evaluate(): void {
    const { node, clock } = this.#platform;
    const { problems } = this.#mesh;
    problems.refresh(this.#store.list());
    const changed = evaluate(this.#store.list(), {
      now: clock.now().wall,
      settings: this.#store.settings,
      silences: this.#store.silences,
      criticalCodes: problems.problems.flatMap(({ problem: { code, severity } }) =>
        severity === 'critical' ? [code] : [],
      ),
      observe: (rule) => this.#mesh.observe(rule, this.#store.settings),
      isUnknown: (rule, aid, subjects) => this.#mesh.isUnknown(rule, aid, subjects),
      newId: () => randomBytes(6).toString('hex'),
    });
    for (const alert of changed) {
      const data = { alert: alert.id, rule: alert.rule };
      if (alert.state === 'resolved')
        node.record({ code: 'ALERT_RESOLVED', severity: 'info', text: alert.summary, data });
      else if (this.#store.get(alert.id) === undefined)
        node.record({ code: 'ALERT_FIRING', severity: 'notice', text: alert.summary, data });
      this.#store.set(alert);
    }
  }

  #deliver(): void {
    const { wall, mono } = this.#platform.clock.now();
    const receivers = new Map(this.#store.settings.receivers.map((receiver) => [receiverKey(receiver), receiver]));
    const unsaved = this.#store.unsaved;
    const deliveries = this.#store
      .list()
      .flatMap((alert) =>
        Object.keys(alert.pending).map((key) => ({ alert, key, reached: this.#reached.get(`${idOf(alert)} ${key}`) })),
      );
    // New deliveries go first and partly delivered ones last, so that a rejected message or recipient does not block
    // the rest.
    const rank = (reached: readonly string[] | undefined): number =>
      reached === undefined ? 0 : reached.length === 0 ? 1 : 2;
    const waiting = new Set(deliveries.map(({ alert, key }) => `${idOf(alert)} ${key}`));
    for (const delivery of this.#reached.keys()) if (!waiting.has(delivery)) this.#reached.delete(delivery);
    this.#firstTried = new Map(deliveries.map(({ alert }) => [idOf(alert), this.#firstTried.get(idOf(alert)) ?? mono]));
    for (const { alert, key, reached } of deliveries.reverse().sort((a, b) => rank(a.reached) - rank(b.reached))) {
      // Stored deliveries are left to the leader, which may be working on the other side of a partition.
      if (this.#role === 'deputy' && !unsaved.includes(alert)) continue;
      const receiver = receivers.get(key);
      const attemptAt = this.#nextAttempt.get(key)?.at ?? 0;
      // Check the monotonic clock too: the wall clock alone would drop the very alert which reports that this clock is
      // wrong.
      const triedMs = mono - (this.#firstTried.get(idOf(alert)) ?? mono);
      const isOverdue =
        triedMs > LIMITS.retryForMs ||
        (wall - (alert.queuedAt ?? 0) > LIMITS.retryForMs && triedMs > 2 * LIMITS.retryMsMax);
      if (receiver === undefined || isOverdue) this.#finish(alert, key, false);
      else if (
        attemptAt <= mono ||
        (reached === undefined && Number.isFinite(attemptAt) && this.#nextAttempt.get(key)?.isThrottled !== true)
      )
        void this.#attempt(alert, key, receiver);
    }
  }

  async #attempt(alert: Alert, key: string, receiver: Receiver): Promise<void> {
    const { clock, log } = this.#platform;
    const failures = (this.#nextAttempt.get(key)?.failures ?? 0) + 1;
    this.#nextAttempt.set(key, { at: Number.POSITIVE_INFINITY, failures });
    const delivery = `${idOf(alert)} ${key}`;
    const view = viewOf(alert, this.#store.silences, clock.now().wall);
    const reached = this.#reached.get(delivery) ?? [];
    const failure = await send(this.#platform, this.#mesh.problems, receiver, view, failures - 1, reached);
    if (failure === null) {
      this.#nextAttempt.delete(key);
      this.#finish(alert, key, true);
    } else {
      const { reason, retryAfterMs, accepted = [] } = failure;
      this.#reached.set(delivery, [...reached, ...accepted]);
      const ownPauseMs = backoffMs(failures, { firstMs: 1_000, maxMs: LIMITS.retryMsMax });
      const pauseMs = Math.max(ownPauseMs, Math.min(HOUR, retryAfterMs));
      this.#nextAttempt.set(key, { at: clock.now().mono + pauseMs, failures, isThrottled: retryAfterMs > 0 });
      const latest = this.#store.get(alert.id);
      if (latest?.pending[key] !== null || this.#platform.signal.aborted) return;
      log(
        'warning',
        `alert ${alert.id} was not delivered to ${receiverName(receiver, this.#store.settings)}: ${reason}`,
      );
      this.#store.set({ ...latest, pending: { ...latest.pending, [key]: reason } });
    }
    await this.run();
  }

  #finish({ id, sequence }: Alert, key: string, isDelivered: boolean): void {
    const latest = this.#store.get(id);
    if (latest === undefined) return;
    const pending = Object.entries(latest.pending).filter(([other]) => other !== key || latest.sequence !== sequence);
    this.#store.set({
      ...latest,
      pending: Object.fromEntries(pending),
      wasDelivered: latest.wasDelivered || isDelivered,
    });
  }

  #log(error: unknown): void {
    this.#platform.log(isFault(error) ? 'debug' : 'error', `alerts: ${messageOf(error)}`);
  }
}
