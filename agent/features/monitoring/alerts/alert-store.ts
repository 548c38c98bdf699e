/**
 * Keeps alerts, silences and settings in the key-value store. Changes to alerts stay in memory until the store accepts
 * them.
 */
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import { fromStored, storedSettings } from './migrations.ts';
import { type Alert, alertRecord, type AlertSettings, type Silence, silenceRecord } from './records.ts';
import { NO_SETTINGS } from './rules.ts';

interface Unsaved {
  readonly alert: Alert;
  /** The revision that the change is based on; 0 for a new alert. */
  readonly revision: number;
}

interface Stored {
  readonly settings: AlertSettings;
  readonly silences: readonly (Silence & { readonly id: string })[];
  readonly alerts: ReadonlyMap<string, Unsaved>;
}

export class AlertStore {
  readonly silenceKeys: FeatureStore<Silence>;
  readonly settingsKeys: FeatureStore<AlertSettings>;
  readonly close: () => void;
  readonly #alertKeys: FeatureStore<Alert>;
  readonly #unsaved = new Map<string, Unsaved>();
  #cache: Stored | undefined;

  constructor(store: FeatureStore) {
    this.settingsKeys = store.at('trusted/settings/', storedSettings);
    this.silenceKeys = store.at('trusted/silences/', silenceRecord);
    this.#alertKeys = store.at('trusted/alerts/', alertRecord);
    this.close = store.onChange('trusted/', () => {
      this.#cache = undefined;
    });
  }

  get settings(): AlertSettings {
    return this.#stored().settings;
  }

  get silences(): Stored['silences'] {
    return this.#stored().silences;
  }

  get unsaved(): readonly Alert[] {
    return [...this.#unsaved.values()].map(({ alert }) => alert);
  }

  /** Returns all alerts, newest first. `overrides` replace the stored alerts with the same id. */
  list(overrides: readonly Alert[] = this.unsaved): readonly Alert[] {
    const all = [...[...this.#stored().alerts.values()].map(({ alert }) => alert), ...overrides];
    return [...new Map(all.map((alert) => [alert.id, alert])).values()].sort((a, b) => b.startedAt - a.startedAt);
  }

  get(id: string): Alert | undefined {
    return this.#entry(id)?.alert;
  }

  set(alert: Alert): void {
    this.#unsaved.set(alert.id, { alert, revision: this.#entry(alert.id)?.revision ?? 0 });
  }

  /** Brings this node's copy of the key-value store up to date, and clears the cache. */
  async sync(): Promise<void> {
    await this.settingsKeys.get('current');
    this.#cache = undefined;
  }

  /**
   * Drops the unsaved new alerts that no receiver got, or that the majority of the mesh raised too. Call it when the
   * quorum is back, because a node that was merely cut off raises such alerts.
   */
  discardRedundant(): void {
    const stored = [...this.#stored().alerts.values()].map(({ alert }) => alert);
    for (const [id, { alert, revision }] of this.#unsaved) {
      if (revision !== 0 || alert.state === 'notification') continue;
      if (!alert.wasDelivered || stored.some(({ rule, state }) => rule === alert.rule && state === 'firing'))
        this.#unsaved.delete(id);
    }
  }

  /**
   * Writes the unsaved alerts to the key-value store. A change is dropped if another coordinator has changed that alert
   * meanwhile.
   */
  async save(): Promise<void> {
    for (const [id, entry] of [...this.#unsaved]) {
      const { succeeded, revision } = await this.#alertKeys.put(id, entry.alert, { ifRevision: entry.revision });
      this.#cache = undefined;
      const latest = this.#unsaved.get(id);
      if (succeeded && latest !== undefined && latest !== entry)
        this.#unsaved.set(id, { alert: latest.alert, revision });
      else this.#unsaved.delete(id);
    }
  }

  /**
   * Deletes the oldest ended alerts and expired silences beyond their limits. Expired silences are kept until there are
   * many, so that a wrong clock does not delete those in force.
   */
  async prune(now: number): Promise<void> {
    const ended = this.list().filter(({ state, pending }) => state !== 'firing' && Object.keys(pending).length === 0);
    for (const { id } of ended.slice(LIMITS.historyMax)) await this.#alertKeys.delete(id);
    const expired = this.silences.filter(({ until }) => until <= now).sort((a, b) => b.until - a.until);
    for (const { id } of expired.slice(LIMITS.silencesMax)) await this.silenceKeys.delete(id);
  }

  #entry(id: string): Unsaved | undefined {
    return this.#unsaved.get(id) ?? this.#stored().alerts.get(id);
  }

  #stored(): Stored {
    this.#cache ??= {
      settings: fromStored(this.settingsKeys.local.list('current').entries[0]?.value ?? NO_SETTINGS),
      silences: this.silenceKeys.local.list('').entries.map(({ key: id, value }) => ({ ...value, id })),
      alerts: new Map(
        this.#alertKeys.local.list('').entries.map(({ key, value: alert, revision }) => [key, { alert, revision }]),
      ),
    };
    return this.#cache;
  }
}
