/** What a node stores from the moment that a browser starts a mesh on it until that mesh's first admin has signed in. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureDirectory, removeFile, replaceFile } from '#core/node/disk.ts';

const read = (path: string): string | undefined => (existsSync(path) ? readFileSync(path, 'utf8') : undefined);

export class FirstPairing {
  readonly #directory: string;
  readonly #codePath: string;
  readonly #keysPath: string;
  #code: string | undefined;
  #keys: readonly string[];
  #ended = new AbortController();

  constructor(directory: string) {
    this.#directory = directory;
    this.#codePath = join(directory, 'first-pairing');
    this.#keysPath = join(directory, 'first-pairing-keys');
    this.#code = read(this.#codePath);
    this.#keys = read(this.#keysPath)?.split('\n') ?? [];
  }

  /** The pairing code, or undefined if the first pairing is not open. */
  get code(): string | undefined {
    return this.#code;
  }

  /**
   * The public keys that were offered with the code, oldest first. None has signed in yet, and the last key replaces
   * the earlier keys.
   */
  get keys(): readonly string[] {
    return this.#keys;
  }

  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  begin(code: string): void {
    ensureDirectory(this.#directory);
    replaceFile(this.#codePath, Buffer.from(code));
    this.#code = code;
    this.#ended = new AbortController();
  }

  choose(key: string): void {
    const keys = [...this.#keys.filter((each) => each !== key), key];
    replaceFile(this.#keysPath, Buffer.from(keys.join('\n')));
    this.#keys = keys;
  }

  /** Whether a later offer has replaced this key. Such a key is about to be revoked, and must not sign in. */
  isReplaced(key: string): boolean {
    return this.#code !== undefined && this.#keys.slice(0, -1).includes(key);
  }

  end(): void {
    if (this.#code === undefined) return;
    removeFile(this.#codePath);
    this.#code = undefined;
    this.#keys = [];
    this.#ended.abort();
    removeFile(this.#keysPath);
  }
}
