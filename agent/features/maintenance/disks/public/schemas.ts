import * as z from 'zod';
import { diskStatus } from '#agent/features/storage/objects/contract.ts';
import type { Immutable } from '#agent/platform/contract/contract.ts';

const text = z.string().nullable();
const device = z.object({
  device: z.string(),
  id: z.string().describe('changes with the disk and its file systems; confirms an erasure'),
  name: z.string().describe('its model and size'),
  bytes: z.number(),
  abandoned: z.array(z.string()).optional().describe('the services whose volumes it held when it was replaced'),
  isForBackups: z.boolean().optional().describe('it is never proposed for data'),
  contents: z.array(
    z.object({
      device: z.string(),
      bytes: z.number(),
      type: text,
      uuid: text,
      label: text,
      mountedAt: text,
      isSpare: z.boolean().optional().describe('nearly empty, and mounted only by a desktop'),
    }),
  ),
});
const progress = z.object({
  to: z.string(),
  step: z.enum(['waiting', 'copying', 'switching', 'cleaning']),
  bytes: z.number(),
  copiedBytes: z.number().describe('an estimate'),
  failure: text,
});
export const loss = z.object({
  kind: z
    .enum(['file', 'salvaged', 'left-out', 'object', 'images'])
    .describe('damaged files of volumes, snapshots without them, dropped snapshots, stored files, or all images'),
  service: z.string().optional(),
  names: z.array(z.string()).describe('at most 100'),
  count: z.int(),
});
export const nodeDisks = z.object({
  ...diskStatus.shape,
  node: z.string(),
  place: z.string().describe('the data disk, in words'),
  uuid: text.describe('of its file system, if the agent mounts it'),
  hasImages: z.boolean().describe("whether Podman's images are on it"),
  services: z.array(z.string()).describe('those whose volumes the node holds'),
  move: progress.nullable(),
  disks: z.array(device),
  losses: z.array(loss).optional().describe('what moves could not read, until the owner accepts it'),
});
export const useRequest = z.strictObject({
  disk: z.string().max(100).describe('a device, or `system`'),
  replace: z.boolean().default(false),
  erase: z.string().max(64).optional().describe("the disk's `id`"),
});
export const controlRequest = z.strictObject({ action: z.enum(['resume', 'cancel']) });

export type Device = Immutable<z.output<typeof device>>;
export type DiskMoveLoss = Immutable<z.output<typeof loss>>;
export type Progress = z.output<typeof progress>;
export type NodeDisks = Immutable<z.output<typeof nodeDisks>>;
export type UseRequest = z.output<typeof useRequest>;
