/** Sentences that help to find a board. */
import { type Answer, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

const slots = { node: { type: 'node', isRequired: true } } as const;
const PURPOSE = 'node, its, so i can find it, so i can see it, so that i can find it, so i know which one it is';
const answer = ({ name, signs }: { readonly name: string; readonly signs: string }): Answer => ({
  text: `${name}: ${signs}.`,
});

export const vocabulary: Vocabulary = {
  topic: 'members',
  frames: [
    frame({
      method: 'blink',
      commands: ['blink'],
      examples: ['blink {node}'],
      verbs: 'blink, locate',
      also: `led, light, ${PURPOSE}`,
      slots,
      input: ({ node }) => ({ node }),
      change: ({ node }) => ({ name: 'onboarding.blink', input: { node } }),
      answer,
    }),
    frame({
      method: 'blink',
      commands: ['blink'],
      examples: ['flash the light on {node}'],
      verbs: 'flash, make',
      nouns: ['led, light, blink'],
      also: PURPOSE,
      slots,
      input: ({ node }) => ({ node }),
      change: ({ node }) => ({ name: 'onboarding.blink', input: { node } }),
      answer,
    }),
    frame({
      method: 'onboarding.role',
      commands: ['colonize'],
      examples: ['which node has the colonize role'],
      nouns: ['colonize, colonise, automatic provisioning, key for imager, imager key'],
      also: 'role, status, running, enabled, ssh, public, key',
      isUnspoken: true,
      answer: (role) => ({
        text:
          role === null
            ? 'The mesh has no colonize role; `robonet colonize` also lists nodes with a service of their own.'
            : `${role.holder ?? 'No node'} provisions new machines. An admin finds the key line for cards with \`robonet colonize\`, or on the page under New machines.`,
      }),
    }),
  ],
};
