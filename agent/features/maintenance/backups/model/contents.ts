/** Which host paths and pulled images a backup holds, and which of them wait for the owner's decision. Pure. */
import * as z from 'zod';
import { OPTIONAL_PARTS, type OptionalPart } from '#agent/platform/contract/backup.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';

/** The word of `--include` that turns the defaults off. */
export const NONE = 'none';
/** The word that stands for a schedule that was made without the defaults. It holds only what its other words name. */
export const UNDECIDED = 'undecided';

export const include = z
  .array(z.string().regex(/^(?:none|undecided|images|host-paths|\/\P{Cc}{1,199})$/u))
  .max(40)
  .readonly()
  .describe('what is backed up beside the defaults: `host-paths`, `images` or a host path; `none` ends the defaults');
export type Include = z.infer<typeof include>;

const UNDECIDED_STATES = ['lacking', 'remote', 'large', 'unmeasured', 'spread', 'system', 'changed'] as const;

export const hostPathView = z.object({
  id: z.string().nullable().describe('of its blob in `backups.state`; null unless it is on exactly one node'),
  app: z.string(),
  path: z.string().describe('if `changed` or `unchecked`, that of a single mounted file in its container'),
  node: z.string().nullable(),
  state: z
    .enum(['included', 'excluded', 'declined', 'read-only', 'runtime', 'unchecked', ...UNDECIDED_STATES])
    .describe('from `lacking` on, the owner has yet to decide'),
  bytes: z.number().nullable().describe('null if it was not measured'),
  isLowerBound: z.boolean().describe('counting was stopped'),
  error: z.string().optional().describe('why it could not be measured or compared'),
});
export type HostPathView = z.infer<typeof hostPathView>;
type State = HostPathView['state'];

export const contents = z.object({
  hostPaths: z.array(hostPathView),
  images: z.object({ state: z.enum(['included', 'declined', 'lacking']), count: z.int(), bytes: z.number() }),
});
export type Contents = z.infer<typeof contents>;

export const undecided = z.object({
  word: z.string().describe('a host path, or `images`'),
  text: z.string(),
  canInclude: z.boolean(),
});
export type Undecided = z.infer<typeof undecided>;

export interface Choice {
  readonly include: Include;
  readonly excludes: readonly string[];
}

export interface HostPathFacts {
  readonly path: string;
  readonly isWritable: boolean;
  readonly isOnOneNode: boolean;
  readonly isRemote: boolean;
  /** True if the backup has the path already. It stays in the backup however much it grows. */
  readonly isHeld: boolean;
}

export const withoutSlash = (path: string): string => path.replace(/(?<=.)\/+$/, '');
export const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${withoutSlash(folder)}/`);
const hasDefaults = (words: Include): boolean => !words.includes(NONE) && !words.includes(UNDECIDED);

/** Adds the owner's new words to the earlier ones. `none` drops the earlier ones, and any word is a decision. */
export function withWords(earlier: Include, given: Include | undefined): Include {
  if (given === undefined) return earlier;
  const kept = given.includes(NONE) ? [] : earlier.filter((word) => word !== UNDECIDED);
  return [...new Set([...kept, ...given])].sort();
}

/** Returns the exclusions without the host paths that the owner has just included. */
export function withoutIncluded(excludes: readonly string[], given: Include = []): readonly string[] {
  return excludes.filter((path) => !given.includes(path));
}

/** Returns the parts that a run may read. A schedule stores them, because the right to read host paths is approved. */
export function partsOf(words: Include): OptionalPart[] {
  const namesPath = words.some((word) => word.startsWith('/'));
  return OPTIONAL_PARTS.filter(
    (part) => hasDefaults(words) || words.includes(part) || (part === 'host-paths' && namesPath),
  );
}

/** Returns what becomes of a host path, or undefined if that depends on its size. */
export function stateOfPath(facts: HostPathFacts, { include: words, excludes }: Choice): State | undefined {
  const { path, isWritable, isOnOneNode, isRemote, isHeld } = facts;
  if (excludes.some((excluded) => isWithin(path, excluded))) return 'excluded';
  const isNamed = words.includes('host-paths') || words.some((word) => word.startsWith('/') && isWithin(path, word));
  if (isNamed && isOnOneNode) return 'included';
  if (!isWritable) return 'read-only';
  if (words.includes(NONE)) return 'declined';
  if (!isOnOneNode) return 'spread';
  if (words.includes(UNDECIDED)) return 'lacking';
  if (isHeld) return 'included';
  return isRemote ? 'remote' : undefined;
}

export function stateOfImages(words: Include): Contents['images']['state'] {
  if (partsOf(words).includes('images')) return 'included';
  return words.includes(NONE) ? 'declined' : 'lacking';
}

export function sizeText({ bytes, isLowerBound }: HostPathView): string {
  return bytes === null ? 'size unknown' : `${isLowerBound ? 'at least ' : ''}${formatBytes(bytes)}`;
}

/** Says why a host path is not in the backup. Undefined if it is. */
export function omissionOf(view: HostPathView): string | undefined {
  const { path, app, node, state, error } = view;
  const subject = `${path} of ${app}`;
  const change = error === undefined ? 'the app has changed' : `could not be compared (${error})`;
  return {
    included: undefined,
    excluded: `${subject} (excluded)`,
    declined: `${subject} (add --include ${path})`,
    'read-only': `${subject}, which it only reads${node === null ? '' : ` (add --include ${path})`}`,
    runtime: `${subject}, which holds no data`,
    unchecked: `any change of the mounted file ${subject} on ${node ?? ''}, which is offline`,
    lacking: `${subject}, which the schedule does not include`,
    remote: `${subject}, which is on the remote device ${node ?? ''}`,
    large: `${subject}, which has ${sizeText(view)}`,
    unmeasured: `${subject}, whose size is unknown: ${error ?? ''}`,
    spread: `${subject}, which is not on exactly one node`,
    system: `${subject}, which is a folder of the system (mount only the folder with the app's data)`,
    changed: `${subject}, a mounted file that ${change} and that is in no volume (deploy the app again, with one replica)`,
  }[state];
}

export const isUndecided = ({ state }: HostPathView): boolean => UNDECIDED_STATES.some((each) => each === state);

export const isLarge = (bytes: number): boolean => bytes > LIMITS.unaskedBytesMax;

export function undecidedOf({ hostPaths, images }: Contents): Undecided[] {
  const paths = hostPaths
    .filter(isUndecided)
    .map((view) => ({ word: view.path, text: omissionOf(view) ?? '', canInclude: view.id !== null }));
  const lacksImages = images.state === 'lacking' && images.count > 0;
  const text = `the images that the apps run (${formatBytes(images.bytes)})`;
  return lacksImages ? [...paths, { word: 'images', text, canInclude: true }] : paths;
}

/** Returns a step of a plan, with its size, for each host path and for the pulled images that a backup will hold. */
export function inclusionSteps({ hostPaths, images }: Contents): string[] {
  const steps = hostPaths
    .filter(({ state }) => state === 'included')
    .map((view) => `include ${view.path} of ${view.app} on ${view.node ?? ''} (${sizeText(view)})`);
  const hasImages = images.state === 'included' && images.count > 0;
  return hasImages ? [...steps, `include the images that the apps run (${formatBytes(images.bytes)})`] : steps;
}
