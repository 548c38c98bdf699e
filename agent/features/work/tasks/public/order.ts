/** The schema of a task order. It is checked on submission and again by the node that runs it. */
import * as z from 'zod';
import { grantSchema } from '#agent/platform/sandbox/grant.ts';
import { imageReference } from '#agent/platform/workloads/container-spec.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';

const plainText = z.string().refine((text) => !text.includes('\0'), { error: 'contains a zero byte' });

/** The program and its arguments. */
export const commandWords = z
  .array(plainText)
  .min(1)
  .max(LIMITS.wordsMax)
  .refine((words) => words.reduce((length, word) => length + word.length, 0) <= LIMITS.commandBytesMax, {
    error: `is longer than ${String(LIMITS.commandBytesMax)} characters; send a script on standard input`,
  })
  .readonly();

/** The fields of a task order, apart from its ID and attempt number. */
export const orderFields = {
  command: commandWords,
  /** True if the command's first word names a registered skill instead of a program. */
  isSkill: z.boolean().optional(),
  /** The container image in which the command runs. */
  image: imageReference.optional(),
  environment: z
    .record(z.string().regex(/^[A-Za-z_][A-Za-z0-9_]{0,63}$/), plainText.max(LIMITS.variableCharactersMax))
    .refine((variables) => Object.keys(variables).length <= LIMITS.variablesMax, { error: 'has too many variables' }),
  timeoutMs: z.int().min(1).max(LIMITS.timeoutMsMax),
  /** The memory limit in bytes; null uses the node's default. */
  memoryBytes: z.int().min(LIMITS.memoryBytesMin).nullable(),
  /** Whether a client will write to standard input; otherwise it starts closed. */
  input: z.boolean(),
  /**
   * The files to place in the working directory. Their contents are sent first on standard input; the command reads
   * what follows them.
   */
  files: z
    .array(
      z.strictObject({
        name: plainText.regex(/^(?!\.\.?$)[^/]{1,200}$/),
        bytes: z.int().min(0).max(LIMITS.filesBytesMax),
        isExecutable: z.boolean(),
      }),
    )
    .max(LIMITS.filesMax)
    .readonly()
    .optional(),
  /** Files and folders in the working directory to send back. */
  outputs: z
    .array(
      z.string().regex(/^(?!\/|(?:.*\/)?\.\.(?:\/|$))\P{Cc}{1,200}$/u, {
        error: 'expected a path inside the working directory, such as out/result.csv',
      }),
    )
    .max(LIMITS.filesMax)
    .readonly()
    .optional(),
  /** Objects of the store that appear in the working directory. */
  fromStore: z
    .array(
      z.strictObject({
        name: plainText
          .max(1_100)
          .regex(/(?:^|\/)(?!\.\.?$)[^/]{1,200}$/, { error: 'expected the name of one object' }),
        version: z.string().max(32).optional(),
      }),
    )
    .max(LIMITS.filesMax)
    .readonly()
    .optional(),
  /** A folder of the store, with a final slash. The files in `outputs` go there instead of back to the client. */
  toStore: z
    .string()
    .regex(/^\P{Cc}{1,800}\/$/u, { error: 'expected a folder of the store, such as results/' })
    .optional(),
  /** A lower limit on the stored output, for a client that stays attached and keeps the rest itself. */
  storedBytesMax: z.int().min(LIMITS.storedBytesMin).max(LIMITS.outputBytesMax).optional(),
  /** The token that claims a grant which was approved for this run. */
  grantToken: z.string().max(64).optional(),
};

/**
 * The privileges that can be approved for a task: a sandbox grant, and `secrets`, which maps environment variables to
 * the names of secrets.
 */
export const privileges = z.strictObject({
  grant: grantSchema,
  secrets: z.record(z.string().regex(/^[A-Za-z_]\w{0,63}$/), z.string().min(1).max(128)),
});
export type Privileges = z.infer<typeof privileges>;

/**
 * The stored grant of a skill. It is valid only while the skill has the `command` that it had when the grant was given.
 */
export const skillGrant = z.object({ skill: z.string().max(64), command: commandWords, ...privileges.shape });
export type SkillGrant = z.infer<typeof skillGrant>;
