/** The schemas of everything that `robonet … --json` prints, collected from the features. */
import * as z from 'zod';
import { features } from '#agent/features.ts';
import { documents } from '#agent/runtime/documents.ts';

const declared = await Promise.all(
  features.map(async (feature) => Object.entries((await feature.documents?.())?.documents ?? {})),
);

export const documentSchemas: Readonly<Record<string, z.ZodType>> = {
  ...Object.fromEntries(declared.flat()),
  ...documents,
};

/**
 * Validates a document that `--json` printed against its schema. Returns what is wrong and where, or undefined if it is
 * valid.
 */
export function documentFault(document: unknown): string | undefined {
  const type = z.looseObject({ type: z.string() }).safeParse(document);
  const schema = type.success
    ? Object.entries(documentSchemas).find(([name]) => name === type.data.type)?.[1]
    : undefined;
  if (schema === undefined) return 'it has no documented type';
  const checked = schema.safeParse(document);
  return checked.success ? undefined : z.prettifyError(checked.error);
}
