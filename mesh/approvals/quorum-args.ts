/** The arguments of `quorum-set`, the command that changes how many voters must approve a command. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { type CommandName, commandNameOf } from './catalogue.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';

/** The quorum of a command, or the default of a class. Null restores the mesh's default. */
export interface QuorumSetting {
  readonly command: CommandName;
  readonly quorum: number | null;
}

/** Encodes a quorum setting as the MessagePack array [name, quorum], with 0 for the default. */
export function writeQuorumArgs({ command, quorum }: QuorumSetting): Uint8Array {
  const writer = new RmpWriter(48);
  writer.arrayHead(2);
  writer.str(command);
  writer.int(quorum ?? 0);
  return writer.copy();
}

/** Decodes a quorum setting. Returns undefined if it is malformed, or if its name is not in the catalogue. */
export function readQuorumArgs(args: Uint8Array): QuorumSetting | undefined {
  const reader = new RmpReader(args);
  if (reader.arrayHead() !== 2) return undefined;
  const command = commandNameOf(reader.str(32) ?? '');
  const quorum = reader.uint(LIMITS.votersMax);
  return command === undefined || quorum === undefined || !reader.atEnd
    ? undefined
    : { command, quorum: quorum === 0 ? null : quorum };
}
