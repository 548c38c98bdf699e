/** Performs and previews actions on this machine. Loaded on first use. */
import { join } from 'node:path';
import * as z from 'zod';
import type { StagingArea, Transfers } from '#agent/features/work/files/contract.ts';
import type { Machine as Ports } from '#agent/platform/machine/machine.ts';
import { POWER } from '#agent/platform/system/power.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { stopsMesh } from '#mesh/approvals/rollout.ts';
import { readWords } from '#mesh/approvals/word-args.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { copyFolder } from './copying.ts';
import { type Machine, thisMachine } from './machine.ts';
import { placeFile } from './placing.ts';
import type { Performer, Ready } from './performer.ts';
import { reboot, shutdown, shutDownWithMesh } from './power.ts';
import { wordsFault } from './public/orderable.ts';
import { actionOf, OWN_ACTIONS, type OwnAction } from './public/registry.ts';
import { planUpdate } from './public/update-plan.ts';
import { restartService } from './services.ts';

/** The RPC method that requests an action's preview. Requires trust level T2, because a preview reveals weak points. */
export const LOOK_VERB = 'action.look';

const asked = z.strictObject({ name: z.string().max(32), words: z.array(z.string().max(300)).max(64) });
const ready = z.strictObject({ can: z.boolean(), text: z.string().max(500) });

export interface ActionsOptions {
  readonly mesh: Pick<MeshNode, 'status' | 'record' | 'highRiskRequest'>;
  readonly stateDirectory: string;
  readonly ports: Ports;
  readonly staging: StagingArea;
  readonly transfers: Transfers;
  /** The node's named folders and their paths. */
  readonly folders: Readonly<Record<string, string>>;
  readonly machine?: Machine;
  /** Describes the hold that would delay the action now. Resolves with undefined if there is none. */
  readonly previewHolds?: (action: string) => Promise<string | undefined>;
}

export class Actions {
  readonly #performers: Readonly<Record<OwnAction['name'], Performer>>;
  readonly #ports: Ports;
  readonly #previewHolds: ActionsOptions['previewHolds'];
  readonly #shutDownWithMesh: () => string;

  constructor(options: ActionsOptions) {
    const { mesh, stateDirectory, ports, staging, transfers, folders, machine = thisMachine() } = options;
    this.#previewHolds = options.previewHolds;
    const power = ports.use(POWER);
    this.#ports = ports;
    const placer = placeFile(machine, staging);
    this.#shutDownWithMesh = () => shutDownWithMesh(power, mesh);
    this.#performers = {
      reboot: reboot(power, mesh, join(stateDirectory, 'reboot')),
      shutdown: shutdown(power, mesh),
      'restart-service': restartService(machine),
      'put-file': placer,
      'copy-folder': copyFolder({ mesh, folders, transfers, staging, placer }),
    };
  }

  /**
   * Runs this node's step of an action, after the node has verified the approval. With `isAfter`, returns the result of
   * a step that an earlier run of the agent started.
   */
  async act(operation: string, args: Uint8Array, isAfter: boolean, from: string): Promise<Uint8Array> {
    const action = OWN_ACTIONS.find((one) => one.operation === operation);
    if (operation === 'shutdown' && stopsMesh({ operation, args })) return utf8(this.#shutDownWithMesh());
    const words = readWords(args);
    const fault =
      action === undefined
        ? `this agent does not support ${operation}`
        : words === undefined
          ? 'its arguments cannot be decoded'
          : wordsFault(action, words);
    if (action === undefined || words === undefined || fault !== undefined)
      throw new Fault(ERROR_CODE.approvedCommandFailed, fault ?? '');
    return utf8(await this.perform(action.name, words, isAfter, from));
  }

  perform(name: OwnAction['name'], words: readonly string[], isAfter: boolean, from: string): Promise<string> {
    const performer = this.#performers[name];
    return isAfter && performer.after !== undefined ? performer.after() : performer.act(words, from);
  }

  /** Previews an action on this node, before approval is requested. */
  async look(name: string, words: readonly string[]): Promise<Ready> {
    const action = actionOf(name);
    const fault = action === undefined ? `its agent does not support ${name}` : wordsFault(action, words);
    if (action === undefined || fault !== undefined) return { can: false, text: fault ?? '' };
    if (action.name === 'update-packages') return planUpdate(this.#ports, words);
    const { can, text } = await this.#performers[action.name].look(words);
    const hold = can ? await this.#previewHolds?.(action.name) : undefined;
    return { can, text: hold === undefined ? text : `${text}; it waits for ${hold}` };
  }

  /** Previews an action for another member. */
  async answer(body: Uint8Array): Promise<Uint8Array> {
    const { name, words } = decodeMessage(asked, body);
    const { can, text } = await this.look(name, words);
    return encodeMessage({ can, text: text.slice(0, 500) });
  }
}

/** The encoding of a preview request and its response. */
export const lookMessage = {
  question: (name: string, words: readonly string[]): Uint8Array => encodeMessage({ name, words }),
  answer: (bytes: Uint8Array): Ready => decodeMessage(ready, bytes),
};
