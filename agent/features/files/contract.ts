/** What the files feature offers to clients and other features. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract.ts';
import { nodeReference } from '#agent/platform/inputs.ts';
import type { Arrivals } from './arrivals.ts';
import { FILE_LIMITS } from './limits.ts';
import type { Transfers } from './transfers.ts';

const filePath = z.string().min(1).max(FILE_LIMITS.pathCharactersMax);

export interface FilesInterface {
  readonly arrivals: Arrivals;
  readonly transfers: Transfers;
}

export const contract = {
  api: {
    'file-read': {
      summary: 'Read part of a file on a node, as base64.',
      role: 'user',
      risk: 'read',
      input: z.strictObject({ node: nodeReference, path: filePath, offset: z.int().min(0) }),
      output: z.custom<{ readonly size: number; readonly version: string; readonly data: string }>(),
    },
    'file-digest': {
      summary: 'The SHA-256 of a file on a node.',
      role: 'user',
      risk: 'read',
      input: z.strictObject({ node: nodeReference, path: filePath }),
      output: z.custom<{ readonly digest: string; readonly version: string }>(),
    },
    'file-bring': {
      summary: 'Upload part of a file that awaits approval.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({
        node: nodeReference,
        digest: z.string().regex(/^[0-9a-f]{64}$/),
        size: z.int().min(0),
        offset: z.int().min(0),
        data: z.base64(),
      }),
      output: z.custom<{ readonly there: number }>(),
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    files: typeof contract;
  }
  interface Provided {
    files: FilesInterface;
  }
}
