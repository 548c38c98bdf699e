/** What a Dockerfile asks of the builder: steps that change files. Their words are final, and hold no variables. */

/** The files of a base image, of a build context, or after a step. */
export type Files = ImageFiles | ContextFiles | Step;

export interface ImageFiles {
  readonly kind: 'image';
  /** The name under which the Dockerfile or the Compose file refers to it, or `scratch`. */
  readonly name: string;
}

export interface ContextFiles {
  readonly kind: 'context';
  /** The name of an additional context, or '' for the main one. */
  readonly name: string;
}

export interface Step {
  readonly kind: 'step';
  readonly parent: ImageFiles | Step;
  readonly action: Action;
  /** The instruction, and its place in the Dockerfile. */
  readonly text: string;
  readonly place: string;
}

export type Action = Copy | Write | Download | Run;

export interface Destination {
  /** An absolute path. It ends with a slash if it must be a folder. */
  readonly target: string;
  /** `USER[:GROUP]`, or '' for the default. */
  readonly owner: string;
  readonly mode: number | undefined;
}

export interface Copy extends Destination {
  readonly kind: 'copy';
  readonly from: Files;
  /** Paths, which may have wildcards. */
  readonly sources: readonly string[];
  /** True for `ADD`, which unpacks archives. */
  readonly unpacks: boolean;
  readonly keepsParents: boolean;
  readonly excludes: readonly string[];
}

/** Writes here-documents. Without any, it only creates the folder `target`. */
export interface Write extends Destination {
  readonly kind: 'write';
  readonly documents: readonly Document[];
}

export interface Document {
  readonly name: string;
  readonly text: string;
}

export interface Download extends Destination {
  readonly kind: 'download';
  readonly url: string;
  /** The digest that the file must have, or ''. */
  readonly checksum: string;
}

export interface Run {
  readonly kind: 'run';
  readonly command: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  readonly user: string;
  readonly directory: string;
  readonly hasNetwork: boolean;
  readonly mounts: readonly Mount[];
}

export interface Permissions {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

export type Mount = { readonly target: string; readonly isWritable: boolean } & (
  | { readonly kind: 'bind'; readonly from: Files; readonly source: string }
  | { readonly kind: 'empty' }
  | { readonly kind: 'script'; readonly document: Document }
  | ({ readonly kind: 'cache'; readonly id: string } & Permissions)
  /** With a `variable`, the file is a shell script that sets it to the secret. */
  | ({ readonly kind: 'secret'; readonly id: string; readonly variable: string } & Permissions)
);

export const SCRATCH: ImageFiles = { kind: 'image', name: 'scratch' };
export const MAIN_CONTEXT: ContextFiles = { kind: 'context', name: '' };

/** Returns the files that a step reads, besides those of its parent. */
export function inputsOf({ action }: Step): readonly Files[] {
  if (action.kind === 'copy') return [action.from];
  return action.kind === 'run' ? action.mounts.flatMap((mount) => (mount.kind === 'bind' ? [mount.from] : [])) : [];
}

/** Returns every step that `files` depends on, each after those that it needs. */
export function stepsFor(files: Files): readonly Step[] {
  const ordered = new Set<Step>();
  const visit = (each: Files): void => {
    if (each.kind !== 'step' || ordered.has(each)) return;
    for (const needed of [each.parent, ...inputsOf(each)]) visit(needed);
    ordered.add(each);
  };
  visit(files);
  return [...ordered];
}

/**
 * Returns the `RUN` steps whose files reach the image, a copy or a mount without passing through another `RUN`. The
 * steps must be in the order of `stepsFor`.
 */
export function lastCommandsOf(steps: readonly Step[]): ReadonlySet<Step> {
  const lastCommandOf = (files: Files): readonly Step[] => {
    if (files.kind !== 'step') return [];
    return files.action.kind === 'run' ? [files] : lastCommandOf(files.parent);
  };
  return new Set([...steps.slice(-1), ...steps.flatMap(inputsOf)].flatMap(lastCommandOf));
}
