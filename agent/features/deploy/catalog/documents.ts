/** What the catalogue's commands print with `--json`. */
import * as z from 'zod';
import { documentOf } from '#agent/platform/documents/shared.ts';
import { addedCatalog, catalogView, searchResult } from './contract.ts';

export const documents = {
  'app-catalogs': documentOf('app-catalogs', { catalogs: z.array(catalogView) }).describe('`app catalog`'),
  'app-catalog-added': documentOf('app-catalog-added', addedCatalog.shape).describe('`app catalog add`'),
  'app-catalog-removed': documentOf('app-catalog-removed', { name: z.string() }).describe('`app catalog remove`'),
  'app-search': documentOf('app-search', searchResult.shape).describe('`app search`'),
} as const;
