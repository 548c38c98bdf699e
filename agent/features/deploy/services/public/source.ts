/** The source of an app: everything that the Compose parser may read. */
import * as z from 'zod';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { text } from './spec.ts';

const path = text.min(1).max(4_096);
const paths = z.array(path).readonly();

export const sourceFile = z.union([
  z.string().describe('a text file'),
  z.strictObject({
    content: z.base64().nullable().describe('null for a folder'),
    mode: z.int().min(0).max(0o777).optional(),
    isPartial: z.boolean().optional().describe('the folder or file holds more than the source has'),
    unread: z
      .array(text)
      .readonly()
      .optional()
      .describe('the paths in a partial folder that are left out; default: any'),
  }),
]);
export type SourceFile = Readonly<z.infer<typeof sourceFile>>;

const folderUse = z.strictObject({
  kind: z
    .enum(['host', 'volume', 'live', 'shown', 'file'])
    .describe(
      "a host path, a volume, a volume that the folder will show, a volume that has its files already, or a single file that gets its volume's contents back",
    ),
  reason: z
    .enum(['outside', 'other-disk', 'project', 'tracked', 'foreign', 'large', 'no-space'])
    .optional()
    .describe('why the folder cannot show a volume'),
});
export type FolderUse = Readonly<z.infer<typeof folderUse>>;

export const appSource = z.strictObject({
  files: z.record(path, sourceFile).describe('by path relative to `directory`, such as compose.yaml and .env'),
  variables: z.record(z.string(), text).optional().describe("as from the user's shell; they override .env"),
  composeFiles: paths.optional().describe('default: compose.yaml and its override file'),
  envFiles: paths.optional().describe('default: .env'),
  profiles: z.array(z.string()).readonly().optional(),
  services: z.array(z.string()).readonly().optional().describe('only these, and the services that they depend on'),
  project: z.string().max(100).optional().describe("Compose's spelling of the app's name"),
  on: z.array(nodeReference).readonly().optional().describe('replaces `on` under x-robonet'),
  host: z.string().max(255).optional().describe('the computer that the files come from'),
  directory: path.startsWith('/').optional().describe('their folder there'),
  home: path.optional().describe('what ~ stands for'),
  privateFiles: paths
    .optional()
    .describe('the files of read-only mounts that are private values; the agent adds to it'),
  folderUses: z.record(path, folderUse).optional().describe('what mounted folders become, by relative path'),
  node: z.string().max(100).optional().describe('the identity of `host`, if it is a node that can run the app'),
  fetched: z
    .record(path, z.hex().length(64))
    .optional()
    .describe('by relative path, the SHA-256 that a file had when it was copied out of the app'),
  outside: paths.optional().describe('what was read from outside the project'),
});
export type AppSource = Readonly<z.infer<typeof appSource>>;

export const sourceView = z.object({
  source: appSource,
  withheld: paths.describe('the private files, and variables as $NAME, that `source` lacks'),
  variables: z.array(z.string()).readonly().describe('the names of those that the Compose files use'),
});
export type SourceView = z.infer<typeof sourceView>;

export const fileProblems = z
  .array(z.object({ file: z.string(), line: z.int(), column: z.int(), text: z.string() }))
  .readonly();
