/**
 * Transfers the images and files of a remote device's apps to it. It has no key for the file store, so another node
 * reads them on its behalf.
 */
import { ownAppsOf } from '#agent/platform/definitions/node-apps.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Library, objectOf } from './library.ts';
import { variantsOf } from './public/manifests.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';

export interface Blob {
  /** The digest of the image or file bundle that the blob belongs to. */
  readonly image: string;
  readonly digest: string;
}

/** The most nodes that a remote device tries before it gives up. */
const SOURCES_MAX = 3;

export async function* sendOwnBlob(
  platform: Platform,
  library: Library,
  from: string,
  { image, digest, offset }: Blob & { readonly offset: number },
): AsyncGenerator<Uint8Array> {
  const device = platform.members.find(from);
  const isOwn = isRemote(device) && (await ownAppsOf(platform, device)).some(({ digests }) => digests.includes(image));
  if (!isOwn || (digest !== image && !(await partsOf(library, image)).includes(digest)))
    throw new Fault(ERROR_CODE.nodeNotPermitted, `${digest} is not part of an app that is meant for ${device.name}`, {
      next: inTerminal(
        `Name the device in the app's \`on\`, or set its labels with \`robonet node label ${device.name} KEY=VALUE\`.`,
      ),
    });
  yield* (await library.objects()).read({ name: objectOf(digest) }, offset);
}

async function partsOf(library: Library, image: string): Promise<readonly string[]> {
  const objects = await library.objects();
  const documents: string[] = [];
  const { architectures = [] } = library.records.local.get(image)?.value ?? {};
  const { variants } = await variantsOf(image, architectures, (digest) => {
    documents.push(digest);
    return library.document(objects, digest);
  });
  return [...documents, ...variants.flatMap(({ layers }) => layers.map(({ digest }) => digest))];
}

function distanceOf({ link, via }: NodeView): number {
  if (link !== 'open') return 2;
  return via === undefined ? 0 : 1;
}

/** Fetches a blob of this remote device's apps from another node, nearest first. The caller must verify the content. */
export async function* fetchOwnBlob(
  { members, streams, signal }: Platform,
  blob: Blob,
  start: number,
): AsyncGenerator<Uint8Array> {
  const sources = members
    .online()
    .filter(({ access }) => access?.rights.work === true)
    .toSorted((a, b) => distanceOf(a) - distanceOf(b));
  let failure = new Fault(ERROR_CODE.noLinkToPeer, 'no member that has the images can be reached');
  let offset = start;
  const options = { signal, idleTimeoutMs: LIMITS.memberIdleMsMax };
  for (const { aid } of sources.slice(0, SOURCES_MAX)) {
    try {
      for await (const piece of streams.open(aid, 'images.own-blob', { ...blob, offset }, options)) {
        offset += piece.length;
        yield piece;
      }
      return;
    } catch (error) {
      if (!isFault(error)) throw error;
      failure = error;
    }
  }
  throw failure;
}
