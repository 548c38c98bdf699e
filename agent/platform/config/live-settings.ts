/** The settings in effect: config.yaml and flags, overlaid with the mesh's configuration. */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type * as z from 'zod';
import { utf8 } from '#core/bytes/bytes.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { replaceFile } from '#core/node/disk.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { defaults, type EffectiveSettings } from './load-config.ts';
import { entriesOf, flatten, isMap, type Values } from './values.ts';

const SAVED_NAME = 'mesh-settings.json';
const SAVED_BYTES_MAX = 16 * 1024 * 1024;

/** A feature's own settings, declared as `settings` in its contract. */
export interface FeatureConfig {
  /** The current values with defaults. Returns the same object until a setting changes. */
  read<Schema extends z.ZodObject>(schema: Schema): z.output<Schema>;
  /** One value without loading its schema; undefined if it is not set. */
  raw(name: string): unknown;
  /** Calls back after one of these settings has changed. Returns the unsubscribe function. */
  onChange(listener: () => void): () => void;
}

/**
 * Reads the saved overlay of mesh settings, and the local values that it was resolved against. A damaged file reads as
 * empty, and is rebuilt from the store.
 */
export function savedSettings(stateDirectory: string): {
  readonly overlay: Values;
  readonly local: Values;
  readonly defaultName?: unknown;
} {
  const file = readTextFile(join(stateDirectory, SAVED_NAME), SAVED_BYTES_MAX);
  try {
    const saved: unknown = file.kind === 'text' ? JSON.parse(file.text) : null;
    if (isMap(saved) && isMap(saved['overlay']) && isMap(saved['local']))
      return { overlay: saved['overlay'], local: saved['local'], defaultName: saved['defaultName'] };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  return { overlay: {}, local: {} };
}

export class LiveSettings {
  /** The settings in effect. This object and its maps are updated in place. */
  readonly settings: EffectiveSettings;
  /** The values that config.yaml and command-line flags set. */
  readonly local: Values;
  /** The agent's own settings, without the overlay of mesh-wide settings. */
  readonly base: Values;
  #defaultName: string | undefined;
  readonly #stateDirectory: string;
  readonly #log: Log;
  readonly #listeners = new Set<(keys: readonly string[]) => void>();
  #overlay: Values = {};
  #parsed = new WeakMap<z.ZodObject, unknown>();

  constructor(settings: EffectiveSettings, stateDirectory: string, log: Log) {
    const { source: _source, explicit = [], ...own } = settings;
    const standard = flatten({ ...defaults(), name: own.name });
    this.settings = structuredClone(settings);
    this.base = flatten(own);
    this.local = Object.fromEntries(
      Object.entries(this.base).filter(
        ([key, value]) => explicit.includes(key) || !isDeepStrictEqual(value, standard[key]),
      ),
    );
    this.#stateDirectory = stateDirectory;
    this.#log = log;
    const saved = savedSettings(stateDirectory);
    if (typeof saved.defaultName === 'string') this.#defaultName = saved.defaultName;
    const wasEdited = (key: string): boolean =>
      this.local[key] !== undefined && !isDeepStrictEqual(this.local[key], saved.local[key]);
    this.replace(Object.fromEntries(Object.entries(saved.overlay).filter(([key]) => !wasEdited(key))));
  }

  get overlay(): Values {
    return this.#overlay;
  }

  /**
   * Replaces the overlay of mesh-wide settings, and notifies listeners at once. Unless `save` is called, a restart
   * undoes it.
   */
  replace(overlay: Values): void {
    const name = this.local['name'] ?? this.#defaultName ?? this.base['name'];
    const before: Values = { ...this.base, ...this.#overlay, name: this.settings.name };
    const after: Values = { ...this.base, name, ...overlay };
    const changed = Object.keys({ ...before, ...after }).filter((key) => !isDeepStrictEqual(before[key], after[key]));
    this.#overlay = overlay;
    if (changed.length === 0) return;
    this.#parsed = new WeakMap();
    for (const [name, value] of Object.entries(this.settings)) {
      if (isMap(value)) {
        for (const entry of Object.keys(value)) Reflect.deleteProperty(value, entry);
        Object.assign(value, entriesOf(after, name));
      } else if (changed.includes(name)) Object.assign(this.settings, { [name]: after[name] });
    }
    for (const listener of this.#listeners) {
      try {
        listener(changed);
      } catch (error) {
        this.#log('error', `a change of ${changed.join(', ')} did not take full effect: ${messageOf(error)}`);
      }
    }
  }

  /** Saves a name to use in place of the host name; undefined returns to the host name. A `name` setting still wins. */
  setDefaultName(name: string | undefined): void {
    if (name === this.#defaultName) return;
    this.#defaultName = name;
    this.save();
    this.replace(this.#overlay);
  }

  save(): void {
    replaceFile(
      join(this.#stateDirectory, SAVED_NAME),
      utf8(JSON.stringify({ overlay: this.#overlay, local: this.local, defaultName: this.#defaultName })),
    );
  }

  /** Calls back when a key that matches has changed. Returns the unsubscribe function. */
  onChange(pattern: RegExp, listener: () => void): () => void {
    const filtered = (keys: readonly string[]): void => {
      if (keys.some((key) => pattern.test(key))) listener();
    };
    this.#listeners.add(filtered);
    return () => void this.#listeners.delete(filtered);
  }

  forFeature(feature: string): FeatureConfig {
    const raw = (name: string): unknown => {
      const entries = entriesOf(this.#overlay, `${feature}.${name}`);
      return Object.keys(entries).length > 0 ? entries : this.#overlay[`${feature}.${name}`];
    };
    return {
      raw,
      onChange: (listener) => this.onChange(new RegExp(`^${feature}\\.`), listener),
      read: <Schema extends z.ZodObject>(schema: Schema) => {
        if (!this.#parsed.has(schema)) {
          // A value that only another version of the agent accepts falls back to the default.
          const fields = Object.entries<z.ZodType>(schema.shape).map(([name, field]) => [
            name,
            field.safeParse(raw(name)).data ?? field.parse(undefined),
          ]);
          this.#parsed.set(schema, Object.fromEntries(fields));
        }
        return this.#parsed.get(schema) as z.output<Schema>;
      },
    };
  }
}
