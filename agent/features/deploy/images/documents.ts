/** What the image commands print with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { imagePin } from '#agent/platform/workloads/container-spec.ts';
import { imageView } from './contract.ts';

export const documents = {
  image: documentOf('image', { name: z.string(), ...imagePin.shape }).describe('`image pull`, `image push`'),
  'image-list': documentOf('image-list', { images: z.array(imageView) }).describe('`image list`'),
  'image-prune': documentOf('image-prune', { images: z.array(imageView) }).describe('`image prune`'),
  'image-setup': documentOf('image-setup', { nodes: z.array(z.string()) }).describe('`image setup`'),
} as const;
