/** The files of a build's contexts, and which of them an instruction selects. Pure. */
import { posix } from 'node:path';
import { BuildRefusal } from '../dockerfile/refusal.ts';
import type { Copy } from '../dockerfile/steps.ts';
import type { ListedFile } from '../public/listing.ts';
import { hasWildcards, PathPatterns, regExpOf } from '../public/path-patterns.ts';

export interface ContextFile {
  /** Its position in the listing. */
  readonly index: number;
  /** Its path in the listing. */
  readonly path: string;
  readonly type: ListedFile[1];
  readonly mode: number;
  readonly modifiedSeconds: number;
  readonly size: number;
  readonly detail: string;
  /** Undefined unless it is a folder. */
  readonly children: Map<string, ContextFile> | undefined;
}

/** A file with the path that it gets below a destination. */
export type Placed = readonly [path: string, file: ContextFile];

/** One source of a `COPY`: a file under its own name, or the entries of a folder. */
export interface Source {
  readonly isFolder: boolean;
  readonly files: readonly Placed[];
}

const LINKS_MAX = 255;

const partsOf = (path: string): string[] => path.split('/').filter((part) => part !== '' && part !== '.');
const sorted = ({ children }: ContextFile): readonly Placed[] =>
  [...(children ?? [])].sort(([a], [b]) => (a < b ? -1 : 1));

function readable(file: ContextFile): ContextFile {
  if (file.type === 'unreadable')
    throw new BuildRefusal(`${file.path.replace(/^\d+\//, '')} cannot be read: ${file.detail}`);
  return file;
}

export class ContextTree {
  readonly #roots = new Map<string, ContextFile | undefined>();

  /**
   * `names` are those of the additional contexts. Refuses a listing in which an entry is not directly in a folder,
   * because root unpacks these files, and must not write through a link.
   */
  constructor(listing: readonly ListedFile[], names: readonly string[]) {
    const tops = new Map<string, ContextFile>();
    const folders = new Map([['', tops]]);
    for (const [index, [path, type, mode, modifiedSeconds, size, detail]] of listing.entries()) {
      const slash = path.lastIndexOf('/');
      const name = path.slice(slash + 1);
      const siblings = folders.get(path.slice(0, Math.max(0, slash)));
      if (siblings === undefined || siblings.has(name) || /^\.{0,2}$|\0/.test(name))
        throw new BuildRefusal(`the context has an invalid entry: ${path}`);
      const children = type === 'directory' ? new Map<string, ContextFile>() : undefined;
      siblings.set(name, { index, path, type, mode, modifiedSeconds, size, detail, children });
      if (children !== undefined) folders.set(path, children);
    }
    for (const [index, name] of ['', ...names].entries()) this.#roots.set(name, tops.get(String(index)));
  }

  /** Returns the file or folder at a path, followed by everything in it. The first has the path ''. */
  subtree(context: string, path: string): readonly Placed[] {
    const file = this.#find(context, path);
    return [['', file], ...below(file, () => true)];
  }

  sourcesOf(context: string, { sources, excludes, keepsParents }: Copy): readonly Source[] {
    const excluded = new PathPatterns(excludes);
    const isKept = (path: string): boolean => !excluded.matches(path);
    return sources.flatMap((source): Source | Source[] => {
      if (keepsParents) {
        const [root = '', pattern = ''] = source.includes('/./') ? source.split('/./') : ['/', source];
        const included = new PathPatterns([pattern === '.' ? '**' : pattern]);
        const files = below(this.#find(context, root), (path) => included.matches(path) && isKept(path));
        if (files.length === 0 && !hasWildcards(pattern)) this.#find(context, source);
        return { isFolder: true, files };
      }
      return this.#matches(context, posix.resolve('/', source)).flatMap((path): Source | [] => {
        const file = this.#find(context, path);
        const name = posix.basename(path);
        if (file.type === 'directory') return { isFolder: true, files: below(file, isKept) };
        return isKept(name) ? { isFolder: false, files: [[name, file]] } : [];
      });
    });
  }

  /** Returns the paths that a source names. As in Docker, wildcards may match nothing, and do not lead through links. */
  #matches(context: string, source: string): readonly string[] {
    const parts = partsOf(source);
    const firstWild = parts.findIndex(hasWildcards);
    if (firstWild < 0) return [source];
    const base = `/${parts.slice(0, firstWild).join('/')}`;
    let found: readonly Placed[] = [[base, this.#find(context, base)]];
    for (const expression of parts.slice(firstWild).map((part) => regExpOf(part, false)))
      found = found.flatMap(([path, folder]) =>
        sorted(folder)
          .filter(([name]) => expression.test(name))
          .map(([name, file]): Placed => [posix.join(path, name), file]),
      );
    return found.map(([path]) => path);
  }

  /** Follows symbolic links, as if the context were the root of a file system. */
  #find(context: string, path: string): ContextFile {
    const root = this.#roots.get(context);
    const missing = (): BuildRefusal =>
      new BuildRefusal(`${path} is not in the context ${context}`.trimEnd() + ', or .dockerignore excludes it');
    if (root === undefined) throw missing();
    let trail = [readable(root)];
    let links = 0;
    const parts = partsOf(path);
    for (let part = parts.shift(); part !== undefined; part = parts.shift()) {
      const file = trail.at(-1)?.children?.get(part);
      if (part === '..') trail = trail.slice(0, Math.max(1, trail.length - 1));
      else if (file === undefined) throw missing();
      else if (file.type === 'symlink') {
        links += 1;
        if (links > LINKS_MAX) throw new BuildRefusal(`the symbolic links of ${path} form a loop`);
        if (file.detail.startsWith('/')) trail = [root];
        parts.unshift(...partsOf(file.detail));
      } else trail.push(readable(file));
    }
    return trail.at(-1) ?? root;
  }
}

/** Returns the wanted entries of a folder at any depth, with the folders that hold them. */
function below(root: ContextFile, isWanted: (path: string) => boolean): readonly Placed[] {
  const files: Placed[] = [];
  const visit = (folder: ContextFile, prefix: string): void => {
    for (const [name, file] of sorted(folder)) {
      const path = prefix + name;
      const count = files.push([path, file]);
      if (file.children !== undefined) visit(file, `${path}/`);
      if (isWanted(path)) readable(file);
      else if (files.length === count) files.pop();
    }
  };
  visit(root, '');
  return files;
}
