/**
 * The changes of `status` and `operations`. They are declared here because those two features cannot import this
 * feature, which depends on them.
 */
import * as z from 'zod';
import { findOperation } from '#agent/features/cluster/operations/public/client.ts';
import { contract as status } from '#agent/features/cluster/status/contract.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { errors } from '#agent/platform/operations/errors.ts';
import { isOpen } from '#agent/platform/operations/view.ts';
import { Fault } from '#core/errors/fault.ts';

const operationInput = z.strictObject({ id: z.string().describe('its first digits are enough') });

export const acceptRisk = defineChange({
  name: 'changes.accept-risk',
  summary: 'Stop reporting a risk, or report it again.',
  method: 'status.accept',
  input: status.api['status.accept'].input.omit({ dryRun: true }),
  isDirect: true,
  async plan(input, { api }) {
    const { code, texts } = await api.call('status.accept', { ...input, dryRun: true });
    return { steps: [input.undo ? `report ${code} again` : `stop reporting that ${texts.join('; ')}`], resolved: null };
  },
  async run(_, { input, callApproved }) {
    const { code, texts } = await callApproved('status.accept', input);
    return {
      message: input.undo ? `${code} is reported again.` : `No longer reported: ${texts.join('; ')}.`,
      result: { code, texts },
    };
  },
});

export const resumeOperation = defineChange({
  name: 'changes.resume-operation',
  summary: 'Continue an operation that has stopped.',
  method: 'operations.resume',
  input: operationInput,
  async plan(input, { api }) {
    const { id, node, title, state } = await findOperation(api, input.id);
    if (!isOpen({ state })) throw new Fault(errors.operationNotFound, `${title} has ended`);
    await api.call('operations.resume', { id, node, dryRun: true });
    return { steps: [`continue ${title}`], resolved: { id, node } };
  },
  async run({ id, node }, { api }) {
    const operation = await api.call('operations.resume', { id, node });
    return { message: `The mesh goes on ${operation.title}.`, result: { operation } };
  },
});

export const cancelOperation = defineChange({
  name: 'changes.cancel-operation',
  summary: 'End an operation. Its finished steps stay in effect.',
  method: 'operations.cancel',
  input: operationInput,
  async plan(input, { api }) {
    const { id, node, title, state } = await findOperation(api, input.id);
    await api.call('operations.cancel', { id, node, dryRun: true });
    const wasOpen = isOpen({ state });
    return { steps: wasOpen ? [`end ${title}`] : [], resolved: { id, node, title, wasOpen } };
  },
  async run({ id, node, title, wasOpen }, { api }) {
    const operation = await api.call('operations.cancel', { id, node });
    return {
      message: wasOpen ? `Ended ${title}. Its finished steps stay in effect.` : `Nothing to do: ${title} has ended.`,
      result: { operation },
    };
  },
});

export const changes = [acceptRisk, resumeOperation, cancelOperation];
