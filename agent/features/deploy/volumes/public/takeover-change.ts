/** The change behind `node take-over`, which continues a dead node's services from their copies. */
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { planTakeover, type Takeover } from './takeover-plan.ts';
import { takeover } from './takeover.ts';

const skipText = ({ service, reason }: Takeover['skipped'][number]): string => `${service} stays down: ${reason}.`;

export const takeOverNode = defineChange({
  name: 'volumes.take-over',
  summary: 'Continue the services of a dead node from their copies.',
  method: 'volumes.take-over-from',
  input: z.strictObject({ node: nodeReference }),
  async plan({ node }, { api }) {
    const { steps, skipped, repair, input } = await planTakeover(api, node);
    const lost = (repair?.lost ?? [input.name]).join(' and ');
    const disconnect = `Disconnect the power of ${lost} first. A node that has only lost its network still runs its apps.`;
    return {
      steps,
      warnings: [
        ...(steps.length === 0 ? [] : [disconnect]),
        ...skipped.map(skipText),
        ...(repair === undefined ? [] : ['Each other node must then rejoin. The page offers that once it is online.']),
      ],
      resolved: { input, heir: repair?.heir, hasSteps: steps.length > 0 },
    };
  },
  async run({ input, heir, hasSteps }, { operate }) {
    const { name } = input;
    const done = (await operate(takeover, input)) as Takeover;
    return {
      message: hasSteps ? `The mesh goes on without ${name}.` : `There is nothing to take over from ${name}.`,
      details: [
        ...done.moved.map(({ service, to }) => `${service} starts on ${to} in about 15 seconds.`),
        ...done.resumed.map((service) => `${service} starts on this node.`),
        ...(heir === undefined ? [] : [`${heir} is the only voter.`]),
      ],
      hints: [
        ...(heir === undefined
          ? []
          : [`Run \`robonet voters follow ${heir}\` here or on each other node when it is back.`]),
        `Switch ${name} on only where it reaches this node. If it is gone for good, run \`robonet node forget ${name}\`.`,
      ],
      skipped: done.skipped.map(skipText),
      result: { ...done, isQuorumRepaired: heir !== undefined },
    };
  },
});
