/** Uploads files into a folder of the store. */
import { withoutFullStop } from '#core/terminal/sentence.ts';
import type { JSX } from 'preact';
import { useContext, useRef } from 'preact/hooks';
import type { Outcome } from '../panels/protocol.ts';
import { Controls } from './buttons.tsx';
import { noticeOf, post, RequestError } from './api.ts';
import { pause } from './connection.ts';

const PART_BYTES_MIN = 8 * 2 ** 20;
const PARTS_MAX = 5_000;
/** The most attempts of one upload request: enough for another node to take over the page. */
const ATTEMPTS = 12;
const NAMES_SHOWN_MAX = 5;

export function UploadButton({ prefix }: { prefix: string }): JSX.Element {
  const { track } = useContext(Controls);
  const picker = useRef<HTMLInputElement>(null);
  const start = (input: HTMLInputElement): void => {
    const files = Array.from(input.files ?? []);
    input.value = '';
    if (files.length === 0) return;
    void track('Uploading…', (progress) => uploadAll(prefix, files, progress));
  };
  return (
    <>
      <input ref={picker} type="file" multiple hidden onChange={(event) => start(event.currentTarget)} />
      <button class="primary" onClick={() => picker.current?.click()}>
        Upload
      </button>
    </>
  );
}

async function uploadAll(prefix: string, files: readonly File[], progress: (text: string) => void): Promise<Outcome> {
  const uploaded: string[] = [];
  const replaced: string[] = [];
  const ask = (event: Event): void => event.preventDefault();
  addEventListener('beforeunload', ask);
  try {
    for (const file of files) {
      const name = prefix + file.name;
      const check = new URLSearchParams({ step: 'check', name });
      const { exists } = await postUntilAnswered<{ exists: boolean }>(`upload?${check.toString()}`, new Blob());
      await upload(name, file, (percent) => progress(`Uploading ${file.name}: ${percent}%. Keep this page open.`));
      uploaded.push(file.name);
      if (exists) replaced.push(file.name);
    }
  } catch (error) {
    const [failed, ...untried] = files.slice(uploaded.length).map(({ name }) => name);
    const { text, next } = noticeOf(error);
    const sentences = [
      next,
      uploaded.length === 0 ? '' : `Uploaded before that: ${namesOf(uploaded)}.`,
      replacementText(replaced),
      untried.length === 0 ? '' : `Not uploaded: ${namesOf(untried)}.`,
    ];
    const message = `The upload of ${failed} failed: ${withoutFullStop(text)}.`;
    throw new RequestError({ message, next: sentences.filter(Boolean).join(' ') }, 0);
  } finally {
    removeEventListener('beforeunload', ask);
  }
  const message = `Uploaded ${files.length === 1 ? files[0]?.name : `${files.length} files`}.`;
  return replaced.length === 0 ? { message } : { message: `${message} ${replacementText(replaced)}`, tone: 'warning' };
}

function namesOf(names: readonly string[]): string {
  const more = names.length > NAMES_SHOWN_MAX ? ` and ${names.length - NAMES_SHOWN_MAX} more` : '';
  return names.slice(0, NAMES_SHOWN_MAX).join(', ') + more;
}

const replacementText = (replaced: readonly string[]): string =>
  replaced.length === 0 ? '' : `This replaced ${namesOf(replaced)}. Open a file to restore its earlier version.`;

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
