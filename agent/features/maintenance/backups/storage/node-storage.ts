/** A backup in a folder of a node, which is read through the mesh. */
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import type { Storage } from './storage.ts';

/** See `backups.read`. */
type Read = (folder: string, name?: string) => AsyncIterable<Uint8Array>;

const listing = z.array(z.tuple([z.string(), z.int()]));
const refuse = (): Promise<never> => Promise.reject(new Error('only its own node writes to this backup'));

function split(path: string): [folder: string, name: string] {
  const start = path.lastIndexOf('/') + 1;
  return [path.slice(0, start), path.slice(start)];
}

export function nodeStorage(name: string, read: Read): Storage {
  const listings = new Map<string, Promise<ReadonlyMap<string, number>>>();
  const sizesIn = (folder: string): Promise<ReadonlyMap<string, number>> => {
    const sizes = listings.get(folder) ?? json(read(folder)).then((entries) => new Map(listing.parse(entries)));
    listings.set(folder, sizes);
    return sizes;
  };
  const size = async (path: string): Promise<number | undefined> => {
    const [folder, file] = split(path);
    return (await sizesIn(folder)).get(file);
  };
  return {
    name,
    isRemote: false,
    hasAtomicUploads: false,
    list: async (folder) => [...(await sizesIn(folder.replace(/(?<=[^/])$/, '/'))).keys()],
    size,
    get: async (path) => ((await size(path)) === undefined ? undefined : read(...split(path))),
    canDelete: () => Promise.resolve(false),
    close: () => Promise.resolve(),
    prepare: refuse,
    put: refuse,
    rename: refuse,
    delete: refuse,
    sync: refuse,
  };
}
