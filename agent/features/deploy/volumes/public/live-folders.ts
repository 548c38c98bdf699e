/** The project folders on a node that show a volume, and the single files that get a volume's contents back. */
import * as z from 'zod';
import { serviceName, volumeName } from './records.ts';

/** The file beside a folder that proves who asks for it; see `folderClaim.proof`. */
export const PROOF_FILE = '.robonet-claim';

export const liveFolder = z.object({
  service: serviceName,
  volume: volumeName,
  path: z.string(),
  isFile: z.boolean().optional().describe('a single file, which never shows its volume'),
  state: z
    .enum(['pending', 'open', 'closed', 'copied', 'returning', 'returned'])
    .describe(
      '`pending`: it waits for its volume; `copied`: the app uses a copy of this single file; `returned`: it is plain, and has the files of the removed app',
    ),
  original: z.string().optional().describe("where the folder's earlier contents were put"),
  journal: z.string().optional().describe('a journal beside a returned file that SQLite could not apply'),
  conflict: z
    .string()
    .optional()
    .describe('a changed file there that differed from the volume, so that none was added'),
  failure: z.string().optional(),
});
export type LiveFolder = z.infer<typeof liveFolder>;

export const folderClaim = z.strictObject({
  service: serviceName,
  folders: z
    .array(
      z.strictObject({
        volume: volumeName,
        path: z
          .string()
          .max(4_096)
          .regex(/^(?:\/(?!\.{1,2}(?:\/|$))[^/\p{Cc}]+)+$/u, { error: 'expected an absolute path without ".."' })
          .describe('without symbolic links'),
        since: z.number().min(0).describe('files that have arrived after this time are added to the volume'),
        file: z
          .string()
          .max(255)
          .regex(/^(?!\.{1,2}$)[^/\p{Cc}]+$/u, { error: 'expected the name of a file' })
          .optional()
          .describe('if `path` is a single file, its name in the volume'),
      }),
    )
    .max(32)
    .readonly(),
  proof: z
    .string()
    .regex(/^[\da-f]{64}$/)
    .describe(`the challenge and 32 random digits, as the caller has written them to ${PROOF_FILE} beside each folder`),
  isComplete: z.boolean().default(false).describe("the app's other folders get their files back"),
});
export type FolderClaim = z.infer<typeof folderClaim>;
