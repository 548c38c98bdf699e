/** The button that uploads files into a folder. */
import { withoutFullStop } from '#core/terminal/sentence.ts';
import type { JSX } from 'preact';
import { useContext, useRef } from 'preact/hooks';
import type { Outcome } from '../panels/protocol.ts';
import { Controls } from './buttons.tsx';
import { noticeOf, RequestError } from './api.ts';
import type { Destination } from './upload-destinations.ts';

const NAMES_SHOWN_MAX = 5;

export function UploadButton({ destination }: { destination: Destination }): JSX.Element {
  const { track } = useContext(Controls);
  const picker = useRef<HTMLInputElement>(null);
  const start = (input: HTMLInputElement): void => {
    const files = Array.from(input.files ?? []);
    input.value = '';
    if (files.length === 0) return;
    void track('Uploading…', (progress) => uploadAll(destination, files, progress));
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

async function uploadAll(
  destination: Destination,
  files: readonly File[],
  progress: (text: string) => void,
): Promise<Outcome> {
  const uploaded: string[] = [];
  const replaced: string[] = [];
  const declined: string[] = [];
  const { keepsVersions } = destination;
  const ask = (event: Event): void => event.preventDefault();
  addEventListener('beforeunload', ask);
  try {
    for (const file of files) {
      const exists = await destination.has(file);
      if (exists && !keepsVersions && !confirm(`${file.name} exists already. Replace it?`)) {
        declined.push(file.name);
        continue;
      }
      progress(`Uploading ${file.name}. Keep this page open.`);
      await destination.send(file, exists, (percent) =>
        progress(`Uploading ${file.name}: ${percent}%. Keep this page open.`),
      );
      uploaded.push(file.name);
      if (exists) replaced.push(file.name);
    }
  } catch (error) {
    const [failed, ...untried] = files.slice(uploaded.length + declined.length).map(({ name }) => name);
    const { text, next } = noticeOf(error);
    const sentences = [
      next,
      uploaded.length === 0 ? '' : `Uploaded before that: ${namesOf(uploaded)}.`,
      replacementText(replaced, keepsVersions),
      omissionText([...declined, ...untried]),
    ];
    const message = `The upload of ${failed} failed: ${withoutFullStop(text)}.`;
    throw new RequestError({ message, next: sentences.filter(Boolean).join(' ') }, 0);
  } finally {
    removeEventListener('beforeunload', ask);
  }
  const done =
    uploaded.length === 0 ? '' : `Uploaded ${uploaded.length === 1 ? uploaded[0] : `${uploaded.length} files`}.`;
  const notes = [replacementText(replaced, keepsVersions), omissionText(declined)].filter(Boolean);
  return notes.length === 0 ? { message: done } : { message: [done, ...notes].join(' ').trim(), tone: 'warning' };
}

function namesOf(names: readonly string[]): string {
  const more = names.length > NAMES_SHOWN_MAX ? ` and ${names.length - NAMES_SHOWN_MAX} more` : '';
  return names.slice(0, NAMES_SHOWN_MAX).join(', ') + more;
}

function replacementText(replaced: readonly string[], keepsVersions: boolean): string {
  if (replaced.length === 0) return '';
  return `This replaced ${namesOf(replaced)}.${keepsVersions ? ' Open a file to restore its earlier version.' : ''}`;
}

const omissionText = (names: readonly string[]): string =>
  names.length === 0 ? '' : `Not uploaded: ${namesOf(names)}.`;
