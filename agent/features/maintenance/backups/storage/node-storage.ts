/** A backup in a folder of a node, which is read through the mesh. */
import { buffer, json } from 'node:stream/consumers';
import * as z from 'zod';
import type { Storage } from './storage.ts';

/** The folder to list, or the file or byte range to read, in a call of `backups.read`. */
export interface DiskFile {
  readonly folder: string;
  readonly name?: string | undefined;
  readonly range?: { readonly offset: number; readonly length: number } | undefined;
}

const listing = z.array(z.tuple([z.string(), z.int()]));
const refuse = (): Promise<never> => Promise.reject(new Error('only its own node writes to this backup'));

function split(path: string): { folder: string; name: string } {
  const start = path.lastIndexOf('/') + 1;
  return { folder: path.slice(0, start), name: path.slice(start) };
}

export function nodeStorage(name: string, read: (file: DiskFile) => AsyncIterable<Uint8Array>): Storage {
  const listings = new Map<string, Promise<ReadonlyMap<string, number>>>();
  const sizesIn = (folder: string): Promise<ReadonlyMap<string, number>> => {
    const sizes = listings.get(folder) ?? json(read({ folder })).then((entries) => new Map(listing.parse(entries)));
    listings.set(folder, sizes);
    return sizes;
  };
  const size = async (path: string): Promise<number | undefined> => {
    const { folder, name: file } = split(path);
    return (await sizesIn(folder)).get(file);
  };
  return {
    name,
    isRemote: false,
    hasAtomicUploads: false,
    list: async (folder) => [...(await sizesIn(folder.replace(/(?<=[^/])$/, '/'))).keys()],
    sizes: (folder) => sizesIn(`${folder}/`),
    size,
    get: async (path) => ((await size(path)) === undefined ? undefined : read(split(path))),
    read: (path, offset, length) => buffer(read({ ...split(path), range: { offset, length } })),
    canDelete: () => Promise.resolve(false),
    close: () => Promise.resolve(),
    prepare: refuse,
    put: refuse,
    rename: refuse,
    delete: refuse,
    sync: refuse,
  };
}
