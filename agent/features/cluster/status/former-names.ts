/** Announces the names that this node has had in its mesh, so that whatever still uses one of them finds it. */
import * as z from 'zod';
import { isDeepStrictEqual } from 'node:util';
import type { Platform } from '#agent/platform/feature.ts';
import { FORMER_NAME_SKILL } from '#agent/platform/peers/selection.ts';
import { MINUTE } from '#core/time/time.ts';

/** With the present name. A node can announce only a limited number of skills. */
const NAMES_MAX = 6;

export function announceFormerNames(platform: Platform): () => void {
  const { members, node, settings, liveSettings, state, announce } = platform;
  const file = state.file({ name: 'names.json' });
  /** In lower case, the latest last. */
  let known: readonly string[] | undefined;
  const update = (): void => {
    const stored = known ?? file.readJson((json) => z.array(z.string()).parse(json)).value ?? [];
    const present = members.self().name.toLowerCase();
    // A name that another member has taken never means this node again.
    const taken = members.list().flatMap(({ self, name }) => (self ? [] : [name.toLowerCase()]));
    const earlier = stored.filter((name) => name !== present && !taken.includes(name));
    const names = node.ownStatus().mesh === null ? [] : [...earlier, present].slice(-NAMES_MAX);
    // The mesh accepts a new name a moment after the setting has changed, and may add a suffix to it.
    const isRenaming = !present.startsWith(settings.name.toLowerCase());
    const former = isRenaming ? names : names.slice(0, -1);
    announce({ skills: former.map((name) => FORMER_NAME_SKILL + name) });
    if (!isDeepStrictEqual(names, stored)) file.writeJson(names);
    known = names;
  };
  const wakeOn = [(wake: () => void): (() => void) => members.onChange(wake)];
  const loop = platform.loop("recording this node's names", { every: MINUTE, startNow: true, wakeOn }, update);
  return liveSettings.onChange(/^name$/, () => loop.wake());
}
