/** The files of the checkout at one moment, and which of them each test depends on. */
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { inputKey } from '#scripts/executable/stamp.ts';
import { importsOf } from '#scripts/tidy/imports.ts';
import { isTest, listFiles } from '#scripts/tidy/source-tree.ts';

/** The module that reads the whole repository. A test that imports it depends on every file. */
export const TREE_READER = 'scripts/tidy/source-tree.ts';

const CODE = /\.(?:ts|tsx|mjs)$/;
const DOCUMENT = /^docs\/|\.md$/;
/** A path of a program in a string, such as `agent/main.ts`. A file that names a program is taken to start it. */
const PROGRAM_PATH = /['"`]([\w./-]+\.(?:ts|tsx|mjs))['"`]/g;
/**
 * A computed path or a glob in a string, such as `./examples/${name}.ts`. The first group is the folder before the
 * variable part, and the second is the rest.
 */
const PROGRAM_PATTERN = /['"`]([\w./-]+\/)([^'"`\s]*[*$][^'"`\s]*\.(?:ts|tsx|mjs))['"`]/g;
/**
 * Matches a string that names a documentation file or folder. A test with such a string depends on the documentation.
 */
const DOCUMENT_PATH = /['"`](?:[./]*docs[/'"`]|[\w./-]*\.md['"`])/;
const TEST_SUFFIX = '.test.ts';
const TEST_CONFIGURATION = 'vitest.config.ts';

export class Checkout {
  readonly paths: readonly string[];
  readonly #root: string;
  readonly #modifiedAt = new Map<string, number>();
  readonly #hashes = new Map<string, string>();
  readonly #code = new Map<string, string>();
  readonly #uses = new Map<string, readonly string[]>();
  /**
   * The files that are neither code nor documentation. Tests open fixtures, shell scripts and recipes by computed
   * paths, so every test depends on all of them.
   */
  readonly #data: readonly string[];
  readonly #documents: readonly string[];

  constructor(root: string) {
    this.#root = root;
    this.paths = listFiles(root).filter((path) => !path.endsWith('.log'));
    for (const path of this.paths) {
      this.#modifiedAt.set(path, statSync(join(root, path)).mtimeMs);
      const bytes = readFileSync(join(root, path));
      this.#hashes.set(path, hash('sha256', bytes));
      if (CODE.test(path)) this.#code.set(path, bytes.toString('utf8'));
    }
    this.#data = this.paths.filter((path) => !CODE.test(path) && !DOCUMENT.test(path));
    this.#documents = this.paths.filter((path) => DOCUMENT.test(path));
  }

  /** The text of a source or test file, and an empty text for any other. */
  codeOf(path: string): string {
    return this.#code.get(path) ?? '';
  }

  /** The files that `path` imports, and the programs that it names, one by one or with a pattern. */
  usedBy(path: string): readonly string[] {
    const known = this.#uses.get(path);
    if (known !== undefined) return known;
    const text = this.codeOf(path);
    const imported = importsOf(path, text).map(({ target }) => target ?? '');
    const folder = posix.dirname(path);
    const named = [...text.matchAll(PROGRAM_PATH)].flatMap(([, name = '']) => this.#filesNamed(name, folder));
    const matched = [...text.matchAll(PROGRAM_PATTERN)]
      .filter(([, , rest = '']) => !rest.endsWith(TEST_SUFFIX))
      .flatMap(([, prefix = '']) => this.#programsIn([prefix, posix.join(folder, prefix)]));
    const used = [...new Set([...imported, ...named, ...matched])].filter((target) => this.#hashes.has(target));
    this.#uses.set(path, used);
    return used;
  }

  /** The files on which the result of running `entries` depends. */
  inputsOf(entries: readonly string[]): readonly string[] {
    const reached = new Set(entries);
    // The loop also visits the files that it adds.
    for (const path of reached) for (const used of this.usedBy(path)) reached.add(used);
    if (reached.has(TREE_READER)) return this.paths;
    const readsDocuments = [...reached].some((path) => isTest(path) && DOCUMENT_PATH.test(this.codeOf(path)));
    return [...reached, TEST_CONFIGURATION, ...this.#data, ...(readsDocuments ? this.#documents : [])];
  }

  /**
   * Returns a hash of the files `inputs` and of `others`, which holds the inputs that are not files of the checkout.
   */
  keyOf(inputs: readonly string[], others: Readonly<Record<string, string>>): string {
    const files = inputs.map((path) => `${path} ${this.#hashes.get(path) ?? ''}`).join('\n');
    return inputKey({ ...others, files });
  }

  /** Whether one of these files was written or deleted after this object had read the checkout. */
  hasChanged(paths: readonly string[]): boolean {
    return paths.some((path) => {
      const modifiedAt = statSync(join(this.#root, path), { throwIfNoEntry: false })?.mtimeMs;
      return modifiedAt !== this.#modifiedAt.get(path);
    });
  }

  /**
   * The files that a file in `folder` can mean by `name`. If the name is relative to neither the root nor `folder`, the
   * file joins it to some other folder, so every file of that name below `folder` counts.
   */
  #filesNamed(name: string, folder: string): readonly string[] {
    const exact = [name, posix.join(folder, name)].filter((path) => this.#hashes.has(path));
    if (exact.length > 0) return exact;
    return this.#programsIn([`${folder}/`]).filter((path) => path.endsWith(`/${name}`));
  }

  /** The code files below these folders, without the test files. Each folder ends in a slash. */
  #programsIn(folders: readonly string[]): readonly string[] {
    return [...this.#code.keys()].filter(
      (path) => !path.endsWith(TEST_SUFFIX) && folders.some((folder) => path.startsWith(folder)),
    );
  }
}
