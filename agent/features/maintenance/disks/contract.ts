/** What the disks feature offers to clients and other features. */
import * as z from 'zod';
import { movePlan, moveRequest } from '#agent/features/storage/objects/contract.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { controlRequest, nodeDisks, useRequest } from './public/schemas.ts';

export const contract = {
  events: {
    DATA_DISK_MISSING: "the disk with this node's volumes, files and images is not connected",
    DATA_DISK_MOVING: 'this node is moving its data to another disk, or that move has stopped',
    DATA_DISK_CHANGED: 'this node keeps its data on another disk now',
    DATA_DISK_LOSS: 'a move to another disk could not read files, snapshots or images, and had no other copy',
    DISK_UNUSED: 'a disk is plugged in and not mounted, and the node has no data disk or a smaller one',
  },
  highRiskCommands: {
    'disks.use': {
      summary: "Mount or format a disk, and move the node's data to it.",
      risk: 'policy',
      input: useRequest,
    },
    'disks.mount': {
      summary: 'Mount or format a disk for backups, and mount it whenever it is plugged in.',
      risk: 'policy',
      input: useRequest,
    },
    'disks.control': {
      summary: 'Resume or cancel a move to another disk.',
      risk: 'policy',
      input: controlRequest,
    },
  },
  rpc: {
    'disks.report': {
      summary: 'The disks of this node.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({}),
      output: nodeDisks,
    },
  },
  api: {
    'disks.list': {
      summary: "A node's data disk, its move, and the disks that are plugged in.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ node: nodeReference.optional() }),
      output: nodeDisks,
    },
    'objects.move': {
      summary: "Make a disk this node's data disk and move its files, volumes and images there, with progress.",
      role: 'local',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'own-node',
      timeline: 'move the data to {path}',
      input: moveRequest,
      output: z.strictObject({ copiedBytes: z.int().min(0) }),
      streams: 'items',
    },
    'disks.plan': {
      summary: "Check a move of this node's data to a mounted disk. `objects.move` carries it out.",
      role: 'local',
      risk: 'read',
      touches: 'unprotected',
      input: moveRequest,
      output: movePlan,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    disks: typeof contract;
  }
}
