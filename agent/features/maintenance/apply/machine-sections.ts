/** The sections `packages` and `files` of an apply file. */
import * as z from 'zod';
import { filePath, packageName, unitName, wantedFile } from './machine-state.ts';

const selection = {
  on: z.array(z.string().min(1)).default([]).describe('names of nodes'),
  needs: z
    .union([z.string(), z.array(z.string())])
    .default('')
    .describe('labels or skills, such as room=attic'),
};
export type Selection = z.infer<z.ZodObject<typeof selection>>;

export const packagesSection = z
  .array(
    z.union([
      packageName,
      z.strictObject({ install: z.array(packageName).min(1).describe('names of Debian packages'), ...selection }),
    ]),
  )
  .transform((entries) =>
    entries.map((entry) => (typeof entry === 'string' ? { install: [entry], on: [], needs: '' } : entry)),
  )
  .describe('a list of Debian packages, or of maps such as {install: [nut], on: attic-pi}');

const file = z
  .strictObject({
    source: z.string().min(1).optional().describe('a path relative to this file'),
    content: z.string().optional().describe('the text of the file'),
    mode: z
      .string()
      .regex(/^(?:0o?)?[0-7]{3}$/)
      .transform((text) => `0${text.slice(-3)}`)
      .optional()
      .describe('three octal digits, such as 640'),
    owner: wantedFile.shape.owner.describe('USER or USER:GROUP'),
    restart: z.array(unitName).default([]).describe('systemd units to restart when the file is written'),
    ...selection,
  })
  .refine(({ source, content }) => (source === undefined) !== (content === undefined), {
    path: ['source'],
    error: 'expected either `source` or `content`',
  });

export const filesSection = z
  .record(filePath, z.union([file, z.array(file).min(1)]))
  .transform((byPath) =>
    Object.entries(byPath).flatMap(([path, variants]) => [variants].flat().map((variant) => ({ path, ...variant }))),
  )
  .describe('files under absolute paths outside /tmp, such as `/etc/motd: {source: motd}`');

export interface MachineSections {
  readonly packages: z.infer<typeof packagesSection>;
  readonly files: z.infer<typeof filesSection>;
}
