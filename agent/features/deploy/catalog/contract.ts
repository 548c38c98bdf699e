/** Catalogues of apps in the CasaOS format. They yield Compose files, which the apps feature deploys. */
import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { nothing } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';

const name = z
  .string()
  .regex(/^[a-z\d][a-z\d-]{0,39}$/, { error: 'expected at most 40 lowercase letters, digits and dashes' });
const app = z.string().min(1).max(100).describe('an id from `catalog.search`');
const dryRun = z.boolean().default(false);
const timeZone = z
  .string()
  .regex(/^[\w/+-]{1,64}$/)
  .default('UTC');

export const catalogView = z.object({
  name: z.string(),
  source: z.string(),
  apps: z.int(),
  addedAt: z.number(),
  renews: z.boolean().optional().describe('the mesh can download it again from `source`'),
});
export type CatalogView = z.infer<typeof catalogView>;
export const addedCatalog = catalogView.extend({
  skipped: z.array(z.string()).describe('unreadable apps, each with the reason'),
});

export const listing = z.object({
  id: z.string().describe('APP, or CATALOGUE/APP if an earlier catalogue has that name too'),
  title: z.string(),
  tagline: z.string(),
  category: z.string(),
  architectures: z.array(z.string()).describe('empty if the catalogue names none'),
});
export type Listing = z.infer<typeof listing>;
export const searchResult = z.object({
  apps: z.array(listing),
  unfit: z.int().describe("matches that fit no node's architecture"),
});

const variable = z.object({
  name: z.string(),
  kind: z.enum(['password', 'folder', 'port', 'text']),
  default: z.string(),
  suggested: z.string().optional().describe('a generated password, for a form'),
  description: z.string(),
});
export type Variable = z.infer<typeof variable>;

export const appDetails = listing.extend({
  name: z.string().describe('under which it is installed by default'),
  description: z.string(),
  notes: z.string().describe('to read before installing; often the first login'),
  images: z.array(z.string()),
  variables: z.array(variable),
});
export type AppDetails = z.infer<typeof appDetails>;

const rendered = z.object({
  compose: z.string(),
  env: z.string().describe('the .env file, with the passwords that were chosen or generated'),
  generated: z.record(z.string(), z.string()).optional().describe('by variable; they differ in each response'),
  warnings: z.array(z.string()),
});
export type Rendered = z.infer<typeof rendered>;

export const contract = {
  errors,
  events: { CATALOG_CHANGED: 'a catalogue of apps was added, renewed or removed' },
  api: {
    'catalog.list': {
      summary: 'The catalogues of apps.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(catalogView),
    },
    'catalog.add': {
      summary:
        'Add or renew a catalogue. The body has one JSON line `{ folder, text }` for each app; without a body, `source` is the URL of a ZIP file.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'add a catalogue',
      upload: true,
      input: z.strictObject({
        source: z.string().trim().min(1).max(1_000),
        name: name
          .optional()
          .describe("replaces the catalogue of this name; default: the source's own, or a free name"),
        dryRun,
      }),
      output: addedCatalog,
    },
    'catalog.remove': {
      summary: 'Remove a catalogue. Installed apps stay.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'remove the catalogue {name}',
      input: z.strictObject({ name, dryRun }),
      output: z.null(),
    },
    'catalog.search': {
      summary: "The apps that match all words and fit a node's architecture, best first.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ query: z.string().max(1_024).default('') }),
      output: searchResult,
    },
    'catalog.show': {
      summary: 'An app with its variables.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ app, timeZone }),
      output: appDetails,
    },
    'catalog.icon': {
      summary: "An app's icon as a data URL. Null if the node cannot download it.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        app,
        isInstalled: z.boolean().optional().describe('`app` is the name of an installed app'),
      }),
      output: z.string().nullable(),
    },
    'catalog.render': {
      summary: "An app's Compose file, with these values for its variables.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ app, name, timeZone, values: z.record(z.string(), z.string().max(4_096)).default({}) }),
      output: rendered,
    },
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    catalog: typeof contract;
  }
}
