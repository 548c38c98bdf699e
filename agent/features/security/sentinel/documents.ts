import * as z from 'zod';
import { defineOutputs, requested } from '#agent/platform/documents/outputs.ts';
import { aid, documentOf, flag, name } from '#agent/platform/documents/shared.ts';
import { peerViewSchema, statusSchema, undoSchema } from './contract.ts';
import { modeSchema } from './model.ts';

export const documents = {
  'sentinel-status': documentOf('sentinel-status', statusSchema.shape).describe('`sentinel status`'),
  'sentinel-peer': documentOf('sentinel-peer', peerViewSchema.shape).describe('`sentinel explain`'),
  'sentinel-released': documentOf('sentinel-released', { aid, name, local: flag }).describe('`sentinel release`'),
  'sentinel-undone': documentOf('sentinel-undone', undoSchema.shape).describe('`sentinel undo`'),
  'sentinel-mode': documentOf('sentinel-mode', { mode: modeSchema }).describe('`sentinel mode`'),
} as const;

const ordered = requested(z.null());

export const outputs = defineOutputs({
  'sentinel.release': ordered,
  'sentinel.release-local': ordered,
  'sentinel.mode': ordered,
});
