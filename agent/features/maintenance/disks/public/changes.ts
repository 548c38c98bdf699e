/** The changes that begin or control the move of a node's data. The move itself goes on in the background. */
import { inTerminal } from '#core/errors/advice.ts';
import * as z from 'zod';
import { defineChange } from '#agent/platform/changes/change.ts';
import { approvalReason, nodeReference } from '#agent/platform/contract/inputs.ts';
import { controlRequest, useRequest } from './schemas.ts';
import { describeUse, refusal } from './use-disk.ts';

const target = { node: nodeReference, reason: approvalReason.optional() };

export const useDisk = defineChange({
  name: 'disks.use',
  summary: "Move a node's volumes, files and images to a disk.",
  method: 'approvals.request',
  input: z.strictObject({ ...useRequest.shape, ...target }),
  async plan({ node, reason, ...input }, { api }) {
    const operation = { name: 'disks.use', input, nodes: [node], reason };
    return {
      steps: [describeUse(await api.call('disks.list', { node }), input)],
      approval: await api.call('approvals.preview', { kind: 'operation', operation }),
      // The size of the data keeps changing. The ID of a disk to erase is in the input.
      comparedBy: input,
      resolved: null,
    };
  },
  async run(_, { input: { node, reason, ...input }, callApproved }) {
    await callApproved('approvals.request', { name: 'disks.use', input, nodes: [node], reason });
    return { message: 'The move has begun. Its progress is under Disks.' };
  },
});

export const controlMove = defineChange({
  name: 'disks.control',
  summary: "Resume or cancel the move of a node's data.",
  method: 'approvals.request',
  input: z.strictObject({ ...controlRequest.shape, ...target }),
  async plan({ node, reason, action }, { api }) {
    const report = await api.call('disks.list', { node });
    if (report.move === null)
      throw refusal(`${report.node} is not moving its data`, inTerminal('Name the node with --on.'));
    const operation = { name: 'disks.control', input: { action }, nodes: [node], reason };
    return {
      steps: [`${action} the move of ${report.node} to ${report.move.to}`],
      approval: await api.call('approvals.preview', { kind: 'operation', operation }),
      resolved: null,
    };
  },
  async run(_, { input: { node, reason, action }, callApproved }) {
    await callApproved('approvals.request', { name: 'disks.control', input: { action }, nodes: [node], reason });
    return { message: action === 'resume' ? 'The move goes on.' : 'The move is cancelled.' };
  },
});

export const changes = [useDisk, controlMove];
