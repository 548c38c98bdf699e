/** Runs on every node, and evaluates and delivers alerts while the node is the coordinator. */
import { hash, randomBytes } from 'node:crypto';
import type { OutputOf, ParsedInputOf, Rpc } from '#agent/platform/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import type { AlertStore } from './alert-store.ts';
import { evaluate, isSilenced, newAlert, queued, receiverKey, receiverName, viewOf } from './engine.ts';
import { errors } from './errors.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { MeshWatch } from './mesh-watch.ts';
import type { Alert, Receiver } from './records.ts';

export class Coordinator {
  readonly #platform: Platform;
  readonly #store: AlertStore;
  readonly #mesh: MeshWatch;
  /** By receiver. `at` is infinite while an attempt is under way, so a receiver gets one alert at a time. */
  readonly #nextAttempt = new Map<string, { readonly at: number; readonly failures: number }>();
  #role: 'none' | 'leader' | 'deputy' = 'none';
  #running: Promise<void> = Promise.resolve();
  #waiting: Promise<void> | undefined;

  constructor(platform: Platform, store: AlertStore, mesh: MeshWatch) {
    this.#platform = platform;
    this.#store = store;
    this.#mesh = mesh;
  }

  /** Resolves after a round that began after this call. */
  run(): Promise<void> {
    this.#waiting ??= this.#running.then(async () => {
      this.#waiting = undefined;
      if (!this.#platform.signal.aborted) await this.#round().catch((error: unknown) => this.#log(error));
    });
    return (this.#running = this.#waiting);
  }

  async acknowledge(id: string, by: string): Promise<Alert> {
    await this.#ensureCoordinating();
    const alert = this.#store.get(id);
    if (alert?.state !== 'firing') throw new Fault(errors['RN-ALERT-002'], `alert ${id} is not firing`);
    const acknowledged = { ...alert, acknowledgedBy: by, hasNews: false };
    this.#store.set(acknowledged);
    await this.run();
    return acknowledged;
  }

  async publish({ source, key, summary, severity }: ParsedInputOf<Rpc['alerts.publish']>): Promise<OutputOf<Rpc['alerts.publish']>> {
    await this.#ensureCoordinating();
    const { settings, silences } = this.#store;
    const id = hash('sha256', JSON.stringify([source, key])).slice(0, 12);
    const now = this.#platform.clock.now().wall;
    const fresh = newAlert({ id, rule: source, state: 'notification', severity, summary, startedAt: now });
    const alert = queued(fresh, isSilenced(fresh, silences, now) ? [] : settings.receivers, now);
    if (this.#store.get(id) === undefined) {
      if (this.#store.list().filter(({ pending }) => Object.keys(pending).length > 0).length >= LIMITS.historyMax)
        throw new Fault(errors['RN-ALERT-003'], `${String(LIMITS.historyMax)} notifications are already waiting for delivery`);
      this.#store.set(alert);
      await this.run();
    }
    return { id, receivers: settings.receivers.filter((receiver) => receiverKey(receiver) in alert.pending).map(receiverName) };
  }

  async #ensureCoordinating(): Promise<void> {
    await this.run();
    if (this.#role === 'none') throw new Fault(errors['RN-ALERT-003'], 'the leader has changed');
  }

  async #round(): Promise<void> {
    const [store, mesh] = [this.#store, this.#mesh];
    mesh.refresh();
    const role = mesh.coordinator?.self !== true ? 'none' : mesh.hasLeader ? 'leader' : 'deputy';
    if (mesh.hasLeader && role !== this.#role && (role === 'leader' || store.unsaved.length > 0)) {
      if (!(await this.#tryStore(() => store.sync()))) return;
      if (this.#role === 'deputy') store.discardRedundant();
    }
    // A deputy keeps its role through the election that ends an outage, so that it then hands over its alerts.
    if (mesh.hasLeader || this.#role !== 'deputy') this.#role = role;
    if (role !== 'none') this.#evaluate();
    // An alert is stored before it is sent, so the next leader continues with the same id.
    if (mesh.hasLeader && !(await this.#tryStore(() => store.save()))) return;
    if (role !== 'none') this.#deliver();
    if (role === 'leader') await this.#tryStore(() => store.prune(this.#platform.clock.now().wall));
  }

  /** False while the quorum is in doubt. Other failures, such as a full store, must not hold back alerts. */
  async #tryStore(action: () => Promise<void>): Promise<boolean> {
    try {
      await action();
      return true;
    } catch (error) {
      this.#log(error);
      return !isFault(error, STORE_ERRORS.unavailable) && !isFault(error, STORE_ERRORS.unknownOutcome);
    }
  }

  #evaluate(): void {
    const { node, clock } = this.#platform;
    const changed = evaluate(this.#store.list(), {
      now: clock.now().wall,
      settings: this.#store.settings,
      silences: this.#store.silences,
      observe: (rule) => this.#mesh.observe(rule),
      isUnknown: (rule, aid) => this.#mesh.isUnknown(rule, aid),
      newId: () => randomBytes(6).toString('hex'),
    });
    for (const alert of changed) {
      const data = { alert: alert.id, rule: alert.rule };
      if (alert.state === 'resolved') node.record({ code: 'ALERT_RESOLVED', severity: 'info', text: alert.summary, data });
      else if (this.#store.get(alert.id) === undefined) node.record({ code: 'ALERT_FIRING', severity: 'notice', text: alert.summary, data });
      this.#store.set(alert);
    }
  }

  #deliver(): void {
    const { wall, mono } = this.#platform.clock.now();
    const receivers = new Map(this.#store.settings.receivers.map((receiver) => [receiverKey(receiver), receiver]));
    const unsaved = this.#store.unsaved;
    // Those that have not failed go first, so that one rejected message does not block the others.
    const deliveries = this.#store.list().flatMap((alert) => Object.entries(alert.pending).map(([key, error]) => ({ alert, key, error })));
    for (const { alert, key, error } of deliveries.reverse().sort((a, b) => Number(a.error !== null) - Number(b.error !== null))) {
      // Stored deliveries are left to the leader, which may be working on the other side of a partition.
      if (this.#role === 'deputy' && !unsaved.includes(alert)) continue;
      const receiver = receivers.get(key);
      const attemptAt = this.#nextAttempt.get(key)?.at ?? 0;
      if (receiver === undefined || wall - (alert.queuedAt ?? 0) > LIMITS.retryForMs) this.#finish(alert, key, false);
      else if (attemptAt <= mono || (error === null && Number.isFinite(attemptAt))) void this.#attempt(alert, key, receiver);
    }
  }

  async #attempt(alert: Alert, key: string, receiver: Receiver): Promise<void> {
    const { clock, log } = this.#platform;
    const failures = (this.#nextAttempt.get(key)?.failures ?? 0) + 1;
    this.#nextAttempt.set(key, { at: Number.POSITIVE_INFINITY, failures });
    try {
      await (await import('./deliver.ts')).deliver(this.#platform, receiver, viewOf(alert, this.#store.silences, clock.now().wall));
      this.#nextAttempt.delete(key);
      this.#finish(alert, key, true);
    } catch (error) {
      this.#nextAttempt.set(key, { at: clock.now().mono + Math.min(LIMITS.retryMsMax, 2 ** failures * 1_000), failures });
      const latest = this.#store.get(alert.id);
      if (latest?.pending[key] !== null || this.#platform.signal.aborted) return;
      const reason = messageOf(error).slice(0, 200);
      log('warning', `alert ${alert.id} was not delivered to ${receiverName(receiver)}: ${reason}`);
      this.#store.set({ ...latest, pending: { ...latest.pending, [key]: reason } });
    }
    await this.run();
  }

  #finish({ id, sequence }: Alert, key: string, isDelivered: boolean): void {
    const latest = this.#store.get(id);
    if (latest === undefined) return;
    const pending = Object.entries(latest.pending).filter(([other]) => other !== key || latest.sequence !== sequence);
    this.#store.set({ ...latest, pending: Object.fromEntries(pending), wasDelivered: latest.wasDelivered || isDelivered });
  }

  #log(error: unknown): void {
    this.#platform.log(isFault(error) ? 'debug' : 'error', `alerts: ${messageOf(error)}`);
  }
}
