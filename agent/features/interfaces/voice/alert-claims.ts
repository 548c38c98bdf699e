/**
 * Decides which node speaks an alert. A claim in the key-value store keeps the other nodes silent, and expires if the
 * claiming node fails.
 */
import * as z from 'zod';
import type { AlertView } from '#agent/features/monitoring/alerts/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { DAY, HOUR, SECOND } from '#core/time/time.ts';
import { meshSettings } from './common/settings.ts';

/** How long other nodes leave an alert to the nodes in `voice.alertNodes`. */
const FAILOVER_MS = 6 * SECOND;
const CLAIM_MS = 45 * SECOND;
const STORE_WAIT_MS = 2 * SECOND;
/** The greatest age at which a notification is still spoken. It is long enough to outlast the quiet hours. */
const NOTIFICATION_MS_MAX = 12 * HOUR;

export function isQuietTime(range: string | undefined, now: Date): boolean {
  const [from = 0, to = 0] = (range?.split('-') ?? []).map((time) =>
    time.split(':').reduce((minutes, part) => minutes * 60 + Number(part), 0),
  );
  const minute = now.getHours() * 60 + now.getMinutes();
  return from <= to ? minute >= from && minute < to : minute >= from || minute < to;
}

export class AlertClaims {
  readonly #platform: Platform;
  readonly #claims: FeatureStore<string>;
  /** The wall-clock time at which this node first saw each alert that is due, by the alert's claim prefix. */
  #dueSince = new Map<string, number>();
  /**
   * The claims whose alerts this node has spoken. They are also kept in memory, because the key-value store may have no
   * quorum.
   */
  #spoken = new Set<string>();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#claims = platform.store.at('spoken/', z.string());
  }

  async claimNext(signal: AbortSignal): Promise<{ claim: string; alert: AlertView } | null> {
    const { api, config, members, clock } = this.#platform;
    const { alertNodes, quietHours } = config.read(meshSettings);
    const { name } = members.self();
    const now = clock.now().wall;
    const due = (await api.call('alerts.list', { all: true }, { signal })).alerts
      .filter(
        ({ state, startedAt }) =>
          state === 'firing' || (state === 'notification' && now - startedAt < NOTIFICATION_MS_MAX),
      )
      .filter(({ acknowledgedBy, silenced }) => acknowledgedBy === null && !silenced)
      .filter(({ severity }) => severity === 'critical' || !isQuietTime(quietHours, new Date(now)))
      .sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'))
      // An alert is spoken again when its severity or its number of nodes changes.
      .map((alert) => ({ alert, prefix: `${alert.id}-${alert.severity}-${alert.nodes.length}/` }));
    const isChosen = alertNodes.includes(name);
    const claimOf = (prefix: string): string => prefix + (isChosen ? `node/${name}` : 'any');
    this.#dueSince = new Map(due.map(({ prefix }) => [prefix, this.#dueSince.get(prefix) ?? now]));
    this.#spoken = new Set(due.map(({ prefix }) => claimOf(prefix)).filter((claim) => this.#spoken.has(claim)));
    for (const { alert, prefix } of due) {
      const claim = claimOf(prefix);
      const isTaken =
        this.#spoken.has(claim) ||
        this.#claims.local.list(prefix).entries.some(({ key }) => !isChosen || key === claim);
      const mustWait = !isChosen && alertNodes.length > 0 && now - (this.#dueSince.get(prefix) ?? now) < FAILOVER_MS;
      if (!isTaken && !mustWait && (await this.#write(claim, CLAIM_MS, true))) return { claim, alert };
    }
    return null;
  }

  async markSpoken(claim: string): Promise<void> {
    this.#spoken.add(claim);
    await this.#write(claim, DAY, false);
  }

  /**
   * Writes a claim, and returns whether this node holds it. A failed or slow write, as without a quorum, counts as
   * success: hearing an alert twice is better than not at all.
   */
  #write(key: string, ttlMs: number, mustBeNew: boolean): Promise<boolean> {
    const written = this.#claims
      .transact({
        checks: mustBeNew ? [{ kind: 'revision', key, equals: 0 }] : [],
        writes: [{ kind: 'put', key, value: this.#platform.members.self().name, ttlMs }],
      })
      .then(
        ({ succeeded }) => succeeded,
        (error: unknown) => isFault(error) || Promise.reject(error),
      );
    return Promise.race([written, systemClock.sleep(STORE_WAIT_MS, { ref: false }).then(() => true)]);
  }
}
