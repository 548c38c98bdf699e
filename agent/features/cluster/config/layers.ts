/** Decides which layer gives a node each of its values. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { entriesOf, type Values } from '#agent/platform/config/values.ts';
import type { Entry } from './public/records.ts';

/** The layer of config.yaml and the agent's flags. */
export const LOCAL = 'local';

export interface Target {
  readonly aid: string;
  readonly local: Values;
}

export interface Resolution {
  readonly key: string;
  /** The entries that set this key, lowest precedence first. The last entry wins. */
  readonly layers: readonly Entry[];
  /** The mesh's entry for this key, if a different value in config.yaml or a flag keeps it from taking effect. */
  readonly blocked: Entry | undefined;
}

export function resolve(entries: readonly Entry[], { aid, local }: Target): readonly Resolution[] {
  const own = entries.filter(({ scope }) => scope === `node:${aid}`);
  const labels = entriesOf({ ...local, ...overlayOf(stack(own, local)) }, 'labels');
  const scopes = Object.entries(labels).map(([key, value]) => `label:${key}=${String(value)}`);
  const byLabel = entries
    .filter(({ scope }) => scopes.includes(scope))
    .sort((a, b) => a.version - b.version || (a.scope < b.scope ? -1 : 1));
  return stack([...entries.filter(({ scope }) => scope === 'mesh'), ...byLabel, ...own], local);
}

export function overlayOf(resolutions: readonly Resolution[]): Values {
  return Object.fromEntries(
    resolutions
      .flatMap(({ layers }) => layers.slice(-1))
      .flatMap(({ scope, key, value }) => (scope === LOCAL ? [] : [[key, value]])),
  );
}

function stack(entries: readonly Entry[], local: Values): readonly Resolution[] {
  return [...new Set([...entries.map(({ key }) => key), ...Object.keys(local)])].map((key) => {
    const layers = entries.filter((entry) => entry.key === key);
    const top = layers.at(-1);
    const value = local[key];
    if (value === undefined) return { key, layers, blocked: undefined };
    const file = { scope: LOCAL, key, value, version: 0 };
    if (isDeepStrictEqual(top?.overrides, value))
      return { key, layers: layers.toSpliced(-1, 0, file), blocked: undefined };
    return { key, layers: [...layers, file], blocked: isDeepStrictEqual(top?.value, value) ? undefined : top };
  });
}
