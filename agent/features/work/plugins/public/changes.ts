/** The changes to installed plugins and to their authors. */
import * as z from 'zod';
import {
  defineChange,
  methodChange,
  type Outcome,
  type Plan,
  type RunContext,
} from '#agent/platform/changes/change.ts';
import type { Api, InputOf, OutputOf } from '#agent/platform/contract/contract.ts';
import { approvalReason } from '#agent/platform/contract/inputs.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { formatPublicKey, parsePublicKey } from '#mesh/driver/operator-key.ts';

type Author = InputOf<Api['plugins.set-author']>;

const reason = approvalReason.optional();

export const rollBackPlugin = methodChange({
  method: 'plugins.rollback',
  summary: 'Return a plugin to its previous version.',
  steps: ({ manifest }) => [`run ${manifest.name} ${manifest.version}`],
  outcome: ({ manifest }) => ({ message: `${manifest.name} returns to version ${manifest.version}.` }),
});

export const resumePlugin = methodChange({
  method: 'plugins.resume',
  summary: 'Start a disabled or suspended plugin again.',
  steps: ({ manifest }) => [`run ${manifest.name} ${manifest.version}`],
  outcome: ({ manifest }) => ({ message: `${manifest.name} starts again.` }),
});

export const removePlugin = methodChange({
  method: 'plugins.remove',
  summary: 'Remove a plugin and its saved data.',
  steps: ({ nodes }, { name }) => [`remove ${removedWords(name, nodes)}`],
  outcome: ({ nodes }, { name }) => ({ message: `Removed ${removedWords(name, nodes)}.`, result: { name, nodes } }),
});

export const trustAuthor = defineChange({
  name: 'plugins.trust',
  summary: "Accept an author's plugins at tiers 1 and 2.",
  method: 'plugins.set-author',
  input: z.strictObject({ name: z.string(), key: z.string(), reason }),
  plan: ({ name, key }) => ({
    steps: [`accept the plugins signed by ${name} (${canonical(key)}), after approval`],
    resolved: null,
  }),
  run: (_, context) => setAuthor({ ...context.input, key: canonical(context.input.key), status: 'pinned' }, context),
});

export const revokeAuthor = defineChange({
  name: 'plugins.revoke',
  summary: "Refuse an author's plugins, and stop those that run.",
  method: 'plugins.set-author',
  input: z.strictObject({ author: z.string().describe('a name or a key'), reason }),
  async plan({ author: typed }, { api }): Promise<Plan<Pick<Author, 'name' | 'key'>>> {
    const authors = await api.call('plugins.authors', {});
    const [found, another] = authors.filter(({ name, key }) => name === typed || key === typed);
    if (another !== undefined || (found === undefined && !typed.startsWith('rnop1.')))
      throw new Fault(
        ERROR_CODE.invalidCommandLine,
        printable(`${found === undefined ? 'no' : 'more than one'} author is named '${typed}'`),
        {
          next: inTerminal('Give a key from `robonet plugin authors`.'),
        },
      );
    const name = found?.name ?? 'unnamed';
    const key = found?.key ?? canonical(typed);
    return {
      steps: [`refuse and stop the plugins signed by ${name} (${key}), after approval`],
      resolved: { name, key },
    };
  },
  run: ({ name, key }, context) => setAuthor({ name, key, status: 'revoked', reason: context.input.reason }, context),
});

export const changes = [rollBackPlugin, resumePlugin, removePlugin, trustAuthor, revokeAuthor];

function removedWords(name: string, nodes: readonly string[]): string {
  return `${name} and its data from ${nodes.join(', ') || 'the mesh'}`;
}

function canonical(key: string): string {
  return formatPublicKey(parsePublicKey(key));
}

async function setAuthor(
  author: Author,
  { api, callApproved }: RunContext<unknown>,
): Promise<Outcome<{ readonly authors: OutputOf<Api['plugins.authors']> }>> {
  await callApproved('plugins.set-author', author);
  return {
    message: `The author ${author.name} is ${author.status === 'pinned' ? 'trusted' : 'revoked'}.`,
    result: { authors: await api.call('plugins.authors', {}) },
  };
}
