/** Announces the names that this node has had in its mesh, so that whatever still uses one of them finds it. */
import * as z from 'zod';
import { isDeepStrictEqual } from 'node:util';
import type { Platform } from '#agent/platform/feature.ts';
import { FORMER_NAME_SKILL } from '#agent/platform/peers/selection.ts';
import { SECOND } from '#core/time/time.ts';

/** With the present name. A node can announce only a limited number of skills. */
const NAMES_MAX = 6;
/** No event reports that the mesh has accepted a name. */
const CHECK_MS = 5 * SECOND;

export function announceFormerNames(platform: Platform): () => void {
  const { members, node, settings, liveSettings, state, announce } = platform;
  const file = state.file({ name: 'names.json' });
  /** In lower case, the latest last. */
  let known: readonly string[] | undefined;
  const update = (): void => {
    const stored = known ?? file.readJson((json) => z.array(z.string()).parse(json)).value ?? [];
    const present = members.self().name.toLowerCase();
    // A name that another member has taken never means this node again.
    const isTaken = (name: string): boolean => members.list().some((each) => each.name.toLowerCase() === name);
    const earlier = stored.filter((name) => name !== present && !isTaken(name));
    const names = node.ownStatus().mesh === null ? [] : [...earlier, present].slice(-NAMES_MAX);
    // The mesh accepts a new name a moment after the setting has changed, and may add a suffix to it.
    const isRenaming = !present.startsWith(settings.name.toLowerCase());
    const former = isRenaming ? names : names.slice(0, -1);
    announce({ skills: former.map((name) => FORMER_NAME_SKILL + name) });
    if (!isDeepStrictEqual(names, stored)) file.writeJson(names);
    known = names;
  };
  const loop = platform.loop("recording this node's names", { every: CHECK_MS, startNow: true }, update);
  return liveSettings.onChange(/^name$/, () => loop.wake());
}
