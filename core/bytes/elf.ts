/** Reads the header of a Linux executable (System V ABI, "ELF Header"). */

export const ELF_HEAD_BYTES = 20;

const MACHINES: ReadonlyMap<number, string> = new Map([
  [62, 'x64'],
  [183, 'arm64'],
  [3, '32-bit x86'],
  [40, '32-bit ARM'],
]);

/** The executable's processor type: Node's name for a supported one, otherwise a description. Undefined if it is not an ELF file. */
export function processorOf(head: Uint8Array): string | undefined {
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength);
  if (head.length < ELF_HEAD_BYTES || view.getUint32(0) !== 0x7f454c46) return undefined;
  return MACHINES.get(view.getUint16(18, true)) ?? 'another processor';
}
