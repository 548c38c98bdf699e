/** Stores the files that the browser uploads. */
import * as z from 'zod';
import { RELEASES_PREFIX } from '#agent/features/storage/objects/public/releases.ts';
import type { Session } from './session.ts';

const multipart = { name: z.string(), upload: z.string() };

/**
 * One step of an upload. A small file is one `put`. A large file goes in parts, which the browser can repeat on another
 * node.
 */
export const uploadStep = z.discriminatedUnion('step', [
  z.object({ step: z.literal('check'), name: z.string() }),
  z.object({ step: z.literal('put'), name: z.string() }),
  z.object({ step: z.literal('begin'), ...multipart }),
  z.object({ step: z.literal('part'), ...multipart, number: z.coerce.number() }),
  z.object({ step: z.literal('abort'), ...multipart }),
]);
export const uploadEnd = z.object({ ...multipart, parts: z.array(z.object({ number: z.int(), etag: z.string() })) });

/**
 * Returns the name and risk setting with which to store an upload. A release can be downloaded again, so a single copy
 * of it is enough while a node is offline.
 */
export function destinationOf(name: string): { readonly name: string; readonly acceptRisk: boolean } {
  return { name, acceptRisk: name.startsWith(RELEASES_PREFIX) };
}

export function upload(
  { client }: Session,
  input: z.infer<typeof uploadStep>,
  body: AsyncIterable<Uint8Array>,
): Promise<unknown> {
  if (input.step === 'check')
    return client.call('objects.stat', { name: input.name }).then((object) => ({ exists: object !== null }));
  if (input.step === 'put') return client.call('objects.put', destinationOf(input.name), { body });
  const target = { ...destinationOf(input.name), upload: input.upload };
  if (input.step === 'part') return client.call('objects.upload-part', { ...target, number: input.number }, { body });
  if (input.step === 'abort') return client.call('objects.upload-abort', target);
  return client.call('objects.upload-begin', { ...target, metadata: {} });
}

export const volumeUploadStep = z.object({
  step: z.enum(['check', 'create', 'replace']),
  volume: z.string(),
  path: z.string(),
  bytes: z.coerce.number(),
});

/** A `check` has no body. It fails as the upload would, and tells whether that would replace a file. */
export function uploadToVolume(
  { client }: Session,
  { step, ...file }: z.infer<typeof volumeUploadStep>,
  body: AsyncIterable<Uint8Array>,
): Promise<unknown> {
  const input = { ...file, replace: step !== 'create', dryRun: step === 'check' };
  return client.call('volumes.write-file', input, { body, timeoutMs: 0 });
}
