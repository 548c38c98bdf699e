import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { author, nodeLogLine, pluginView } from './model/schemas.ts';

const texts = z.array(z.string());

export const documents = {
  plugin: documentOf('plugin', pluginView.shape).describe('`plugin install`, `upgrade`, `rollback`, `resume`, `show`'),
  'plugin-list': documentOf('plugin-list', {
    plugins: z.array(pluginView),
    builtIn: texts.describe('tier 0'),
  }).describe('`plugin list`'),
  'plugin-log': documentOf('plugin-log', nodeLogLine.shape).describe(
    '`plugin logs` and `plugin dev`, one for each line',
  ),
  'plugin-remove': documentOf('plugin-remove', { name: z.string(), nodes: texts }).describe('`plugin remove`'),
  'plugin-new': documentOf('plugin-new', { folder: z.string(), files: texts }).describe('`plugin new`'),
  'plugin-sign': documentOf('plugin-sign', {
    name: z.string(),
    version: z.string(),
    key: z.string(),
    expires: z.string().nullable(),
  }).describe('`plugin sign`'),
  'plugin-authors': documentOf('plugin-authors', { authors: z.array(author) }).describe(
    '`plugin authors`, `trust`, `revoke`',
  ),
} as const;
