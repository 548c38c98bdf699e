/** The change that deletes or purges a stored file or folder. */
import * as z from 'zod';
import { defineChange, type Outcome, type RunContext } from '#agent/platform/changes/change.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { errors, notFound } from './errors.ts';
import { asFolder, latestUnder } from './names.ts';
import { DELETIONS_AT_ONCE } from './remove-objects.ts';

const removal = z.strictObject({
  name: z.string().min(1),
  isRecursive: z.boolean().default(false),
  purge: z.boolean().default(false),
  acceptRisk: z.boolean().default(false),
  mayAskForKey: z.boolean().default(false).describe("a person can type the passphrase of an admin's key"),
});
type Removal = z.output<typeof removal>;

export const removeFiles = defineChange({
  name: 'objects.remove',
  summary: 'Delete or purge a stored file or folder.',
  method: 'objects.remove',
  input: removal,
  isDirect: true,
  async plan(input, { api }) {
    const verb = input.purge ? 'purge all versions of' : 'delete';
    return { steps: (await namesToRemove(api, input)).map((name) => `${verb} ${name}`), resolved: null };
  },
  async run(_, context): Promise<Outcome<{ removed: string[]; held?: boolean }>> {
    const { api, input } = context;
    const { purge, acceptRisk } = input;
    const removed = await namesToRemove(api, input);
    let freeing: string | undefined;
    await forEachLimited(removed, DELETIONS_AT_ONCE, async (name) => {
      ({ freeing } = await api.call('objects.remove', { name, purge, acceptRisk }));
    });
    const what = removed.length === 1 ? removed.join() : counted(removed.length, 'object');
    const restore = `\`robonet store restore ${input.isRecursive ? '-r ' : ''}${quoteWord(input.name)}\``;
    if (!purge) return { message: `deleted ${what}`, hints: [`undo it with ${restore}`], result: { removed } };
    const held =
      freeing !== undefined && freeing !== 'automatic' && !(await freeAsAdmin(freeing === 'signed', context));
    const prune = `\`robonet store prune --purged ${quoteWord(input.name)}\``;
    const hints = held
      ? [`the holders keep the data for the grace period; an admin can run ${restore}, or ${prune}`]
      : [];
    return { message: `purged ${what}`, hints, result: { removed, held } };
  },
});

async function namesToRemove(api: ApiCaller, { name: typed, purge, isRecursive }: Removal): Promise<string[]> {
  const found = (await latestUnder(api, typed)).flatMap(({ name, deleted }) => (purge || !deleted ? [name] : []));
  const inFolder = found.filter((name) => name.startsWith(asFolder(typed)));
  const names = [...new Set([...found.filter((name) => name === typed), ...(isRecursive ? inFolder : [])])];
  if (names.length > 0) return names;
  if (inFolder.length === 0) throw notFound(typed);
  const text = `"${typed}" is a folder with ${counted(inFolder.length, 'object')}`;
  throw new Fault(errors.invalidFileStoreRequest, text, { next: 'Add -r to delete all of them.' });
}

/** Requests that purged versions be freed at once, and returns whether the voters approved. The purge stands either way. */
async function freeAsAdmin(isSigned: boolean, context: RunContext<Removal>): Promise<boolean> {
  const { name, isRecursive, mayAskForKey } = context.input;
  try {
    const canSign = isSigned || (mayAskForKey && (await context.signer()) !== undefined);
    if (canSign) await context.callApproved('objects.free', { what: 'purged', name, isRecursive });
    return canSign;
  } catch (error) {
    if (!isFault(error) || context.signal.aborted) throw error;
    context.output.note(`the space was not freed: ${error.message}`);
    return false;
  }
}
