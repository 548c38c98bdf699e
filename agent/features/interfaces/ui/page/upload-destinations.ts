/** Sends a file to a folder of the store, or of a volume. */
import type { VolumeFolder } from '#agent/platform/contract/panel.ts';
import { post, RequestError } from './api.ts';
import { pause } from './connection.ts';

const PART_BYTES_MIN = 8 * 2 ** 20;
const PARTS_MAX = 5_000;
/** The most attempts of one upload request: enough for another node to take over the page. */
const ATTEMPTS = 12;

export interface Destination {
  /** Returns whether a file of this name exists there. */
  readonly has: (file: File) => Promise<boolean>;
  readonly send: (file: File, replaces: boolean, onProgress: (percent: number) => void) => Promise<unknown>;
  /** True if each replaced file stays as a version. Otherwise the user is asked before a file is replaced. */
  readonly keepsVersions: boolean;
}

export const storeFolder = (prefix: string): Destination => ({
  async has(file) {
    const check = new URLSearchParams({ step: 'check', name: prefix + file.name });
    return (await postUntilAnswered<{ exists: boolean }>(`upload?${check.toString()}`, new Blob())).exists;
  },
  send: (file, _replaces, onProgress) => upload(prefix + file.name, file, onProgress),
  keepsVersions: true,
});

export function volumeFolder({ volume, prefix }: VolumeFolder): Destination {
  const pathOf = (step: string, { name, size }: File): string =>
    `volume-upload?${new URLSearchParams({ step, volume, path: prefix + name, bytes: String(size) }).toString()}`;
  return {
    has: async (file) =>
      (await postUntilAnswered<{ isReplaced: boolean }>(pathOf('check', file), new Blob())).isReplaced,
    // The request is never repeated, because the app may have taken the file already.
    send: (file, replaces) => post(pathOf(replaces ? 'replace' : 'create', file), file),
    keepsVersions: false,
  };
}

async function upload(name: string, file: File, onProgress: (percent: number) => void): Promise<unknown> {
  const id = Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => (byte % 16).toString(16)).join('');
  const pathOf = (step: string, number = 0): string =>
    `upload?${new URLSearchParams({ step, name, upload: id, number: String(number) }).toString()}`;
  onProgress(0);
  if (file.size <= PART_BYTES_MIN) return postUntilAnswered(pathOf('put'), file);
  const partBytes = Math.max(PART_BYTES_MIN, Math.ceil(file.size / PARTS_MAX));
  const parts: unknown[] = [];
  await postUntilAnswered(pathOf('begin'), new Blob());
  try {
    for (let offset = 0; offset < file.size; offset += partBytes) {
      onProgress(Math.floor((100 * offset) / file.size));
      parts.push(await postUntilAnswered(pathOf('part', parts.length + 1), file.slice(offset, offset + partBytes)));
    }
    return await postUntilAnswered('upload-complete', { name, upload: id, parts });
  } catch (error) {
    void Promise.allSettled([post(pathOf('abort'), new Blob())]);
    throw error;
  }
}

async function postUntilAnswered<Answer>(path: string, input: object): Promise<Answer> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await post<Answer>(path, input);
    } catch (error) {
      const isUnanswered = error instanceof RequestError && error.status === 0;
      if (!isUnanswered || attempt === ATTEMPTS) throw error;
      await pause(attempt * 1_000);
    }
  }
}
