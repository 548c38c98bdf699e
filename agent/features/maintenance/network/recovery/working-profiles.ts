/** The copy of the network profiles that last worked, and the repair of those that have since been damaged. Pure. */
import * as z from 'zod';
import { type Edit, partsOf, type Survey, valueOf } from '../linux/backend.ts';
import { profileOf, profilesOf, standaloneKeyfile } from '../linux/network-manager.ts';
import { backendOf } from '../linux/state.ts';

const copies = z.array(z.object({ path: z.string(), text: z.string(), isActive: z.boolean() }));
/** The saved copy of one network profile. `isActive` is true if the node was connected through it. */
export type Copy = z.infer<typeof copies>[number];

export interface Repair {
  readonly files: Edit['files'];
  /** The paths of the damaged profiles. */
  readonly damaged: readonly string[];
  /** The copies once `files` are written. */
  readonly copies: readonly Copy[];
}

/**
 * How certain it is that a profile is damaged. With `possible`, the owner may have meant the change, so it is undone
 * only on a node that has lost its network.
 */
type Damage = 'none' | 'possible' | 'certain';

const isGenerated = (path: string): boolean => path.startsWith('/run/NetworkManager/system-connections/netplan-');
const isUnreadable = (text: string): boolean => text.trim() === '' || text.includes('\0');
const hasKey = (text: string): boolean => valueOf(text, '(?:psk|sae_password)') !== undefined;

/** Parses the saved copies. A damaged record yields no copies, and is replaced when the network next works. */
export function parseCopies(record: string | undefined): readonly Copy[] {
  try {
    return copies.parse(JSON.parse(record ?? '[]'));
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof z.ZodError) return [];
    throw error;
  }
}

/**
 * Returns the copies to save while the network works: the loaded profiles, and each earlier copy whose file exists but
 * is not in use.
 */
export function updatedCopies(earlier: readonly Copy[], survey: Survey): readonly Copy[] {
  const loaded = loadedProfiles(survey);
  const isUnused = ({ path }: Copy): boolean =>
    survey.has(`file ${path}`) && !loaded.some((profile) => profile.path === path);
  return [...loaded, ...earlier.filter(isUnused)];
}

export function planRepair(earlier: readonly Copy[], survey: Survey, isOnline: boolean): Repair {
  const loaded = loadedProfiles(survey);
  const damaged = earlier.filter((copy) => {
    const damage = damageOf(copy, survey, loaded);
    return damage === 'certain' || (damage === 'possible' && !isOnline);
  });
  const restored = damaged.flatMap(replacementsOf);
  return {
    files: Object.fromEntries(restored.map(({ path, text }) => [path, text])),
    damaged: damaged.map(({ path }) => path),
    copies: [...earlier.filter((copy) => !damaged.includes(copy)), ...restored],
  };
}

/**
 * Returns the files that replace a damaged profile. A profile from netplan becomes a standalone keyfile, because
 * NetworkManager rewrites netplan's own files and could lose them again.
 */
function replacementsOf(copy: Copy): readonly Copy[] {
  if (!isGenerated(copy.path)) return [copy];
  const files = Object.entries(standaloneKeyfile(profileOf(copy.path, copy.text)));
  return files.map(([path, text]) => ({ ...copy, path, text: text ?? '' }));
}

function damageOf(copy: Copy, survey: Survey, loaded: readonly Copy[]): Damage {
  const present = survey.get(`file ${copy.path}`);
  if (present === copy.text) return 'none';
  if (present !== undefined && isUnreadable(present)) return 'certain';
  if (loaded.some((other) => supersedes(other, copy))) return 'none';
  if (isGenerated(copy.path) && (survey.get('netplan-damage') ?? '') !== '') return 'certain';
  if (present === undefined) return copy.isActive ? 'possible' : 'none';
  const isRejected = !loaded.some(({ path }) => path === copy.path);
  const isTruncated = copy.text.startsWith(present) || (hasKey(copy.text) && !hasKey(present));
  return isRejected || isTruncated ? 'possible' : 'none';
}

/** Whether another of NetworkManager's profiles serves the same network, as after netplan has renamed a file. */
function supersedes(other: Copy, copy: Copy): boolean {
  const areKeyfiles = [other, copy].every(({ path }) => path.includes('/NetworkManager/'));
  if (!areKeyfiles || other.path === copy.path || (hasKey(copy.text) && !hasKey(other.text))) return false;
  const networkOf = ({ path, text }: Copy): string | undefined =>
    profileOf(path, text).ssid ?? valueOf(text, 'interface-name');
  return networkOf(copy) !== undefined && networkOf(other) === networkOf(copy);
}

/** Returns the readable profile files that the manager uses, except those that it generates by itself at each start. */
function loadedProfiles(survey: Survey): readonly Copy[] {
  const active = backendOf(survey)?.links.map(({ profile }) => profile) ?? [];
  const keyfiles = profilesOf(survey)
    .filter(({ text }) => ['ethernet', 'wifi'].includes(valueOf(text, 'type') ?? ''))
    .map(({ path, text, uuid }) => ({ path, text, isActive: active.includes(uuid) }));
  const paths = new Set([
    ...partsOf(survey, 'network-path').map(([, path]) => path),
    ...partsOf(survey, 'supplicant').flatMap(([path, activity]) => (activity.trim() === 'active' ? path : [])),
  ]);
  const others = [...paths].map((path) => ({ path, text: survey.get(`file ${path}`) ?? '', isActive: true }));
  return [...keyfiles, ...others].filter(
    ({ path, text }) => (path.startsWith('/etc/') || isGenerated(path)) && !isUnreadable(text),
  );
}
