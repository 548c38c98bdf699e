import * as z from 'zod';
import { count, text } from '#agent/platform/documents/shared.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import type { StagingArea } from './staging-area.ts';
import { FILE_LIMITS } from './public/limits.ts';
import type { Transfers } from './transfers.ts';

export type { StagingArea, Transfers };

const filePath = z.string().min(1).max(FILE_LIMITS.pathCharactersMax);
const offset = z.int().min(0).default(0);
const range = { path: filePath, offset: z.int().min(0), version: z.string().max(200) };
const upload = { digest: z.string().regex(/^[0-9a-f]{64}$/), size: z.int().min(0), offset: z.int().min(0) };

const listing = { path: filePath, recursive: z.boolean() };
const entry = z.object({
  name: z.string(),
  kind: z.enum(['file', 'folder', 'skipped']),
  detail: z.string(),
  mode: z.int(),
});

export interface FilesInterface {
  readonly staging: StagingArea;
  readonly transfers: Transfers;
}

const fileVersion = text.describe('changes when the file does');

export const contract = {
  streams: {
    'files.list': {
      summary: 'The world-readable entries that a path or wildcard names.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      activity: 'files',
      input: z.object(listing),
      output: entry,
    },
    'files.download': {
      summary: 'A world-readable file from an offset. Fails if the file changes.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      activity: 'files',
      input: z.object(range),
      output: 'bytes',
    },
    'files.upload': {
      summary: 'Append to a file that awaits approval; returns its length.',
      access: 'work',
      touches: 'unprotected',
      input: z.object(upload),
      upload: 'bytes',
      output: z.int().min(0),
    },
  },
  api: {
    'files.list': {
      summary: 'Expand a path or wildcard on a node.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, ...listing, recursive: listing.recursive.default(false) }),
      output: entry,
      streams: 'items',
    },
    'files.stat': {
      summary: 'The size and version of a file on a node.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, path: filePath }),
      output: z.strictObject({ size: count, version: fileVersion }),
    },
    'files.download': {
      summary: 'Stream one version of a file from a node.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, ...range, offset }),
      output: z.custom<Uint8Array>(),
      streams: 'bytes',
    },
    'files.upload': {
      summary: 'Append the request body to a file that awaits approval; returns its length.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'upload files for approval',
      isFrequent: true,
      upload: true,
      input: z.strictObject({ node: nodeReference, ...upload }),
      output: z.strictObject({ length: count }),
    },
    'file-read': {
      summary: 'Read part of a file on a node, as base64.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, path: filePath, offset }),
      output: z.strictObject({ size: count, version: fileVersion, data: text.describe('base64') }),
    },
    'file-digest': {
      summary: 'The SHA-256 of a file on a node.',
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference, path: filePath }),
      output: z.strictObject({ digest: text, version: fileVersion }),
    },
    'file-bring': {
      summary: 'Upload part of a file that awaits approval.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'upload files for approval',
      isFrequent: true,
      input: z.strictObject({
        node: nodeReference,
        digest: z.string().regex(/^[0-9a-f]{64}$/),
        size: z.int().min(0),
        offset: z.int().min(0),
        data: z.base64(),
      }),
      output: z.strictObject({ there: count.describe('bytes that the node has so far') }),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    files: typeof contract;
  }
  interface Provided {
    files: FilesInterface;
  }
}
