/**
 * The message that a PC shows when booted from a Raspberry Pi's card, in two places that a Pi ignores: the boot sector for a BIOS, and an EFI program for UEFI.
 * The latter is unsigned, so with Secure Boot the firmware shows its own error.
 */
import { open } from 'node:fs/promises';
import { assert } from '#core/errors/assert.ts';
import { BOOT_CODE_BYTES } from './disk-layout.ts';

const TEXT = `
This card is for a Raspberry Pi, and this is a PC.
A card for it is made with: provision image mini-pc

Take the card out and press a key.
`.replaceAll('\n', '\r\n');

/** The path on the boot partition from which UEFI starts a removable disk. */
export const UEFI_PATH = 'EFI/BOOT/BOOTX64.EFI';

/** The boot sector code that prints the message. The BIOS loads it at 0x7c00, and the text follows it. */
const BIOS_CODE = machineCode(`
  fa 31 c0 8e d8 8e d0  cli; xor ax,ax; mov ds,ax; mov ss,ax
  bc 00 7c fb fc        mov sp,0x7c00; sti; cld
  be 26 7c              mov si,text
  ac 84 c0 74 09        next: lodsb; test al,al; jz wait
  b4 0e bb 07 00 cd 10  mov ah,14; mov bx,7; int 0x10 (a letter on the screen)
  eb f2                 jmp next
  30 e4 cd 16           wait: xor ah,ah; int 0x16 (a key)
  cd 18                 int 0x18 (the next disk)
  f4 eb fd              end: hlt; jmp end`);

/** The UEFI code that prints the message. The firmware calls it with the EFI system table in rdx. */
const UEFI_CODE = machineCode(`
  53 48 83 ec 30        push rbx; sub rsp,48
  48 89 d3              mov rbx,rdx
  48 8b 4a 40           mov rcx,[rdx+64] (ConOut)
  48 8d 15 2d 00 00 00  lea rdx,text
  ff 51 08              call [rcx+8] (OutputString)
  b9 01 00 00 00        mov ecx,1
  48 8b 53 30           mov rdx,[rbx+48] (ConIn)
  48 83 c2 10           add rdx,16 (WaitForKey)
  4c 8d 44 24 28        lea r8,[rsp+40]
  48 8b 43 60           mov rax,[rbx+96] (BootServices)
  ff 50 60              call [rax+96] (WaitForEvent)
  48 b8 0e 00 00 00 00 00 00 80  mov rax,EFI_NOT_FOUND (the next disk)
  48 83 c4 30 5b c3 90  add rsp,48; pop rbx; ret; nop`);

/** Writes the BIOS message into the boot sector of a disk file. */
export async function speakFromBios(disk: string): Promise<void> {
  const bytes = Buffer.concat([BIOS_CODE, Buffer.from(`${TEXT}\0`, 'latin1')]);
  assert(bytes.length <= BOOT_CODE_BYTES, 'what a PC is told ends before the partition table');
  const file = await open(disk, 'r+');
  try {
    await file.write(bytes, 0, bytes.length, 0);
  } finally {
    await file.close();
  }
}

/** Builds the UEFI program that shows the message: a PE file with one block of headers and one of code and text. */
export function uefiProgram(): Uint8Array {
  const block = 512;
  const page = 4096;
  const headers = 64;
  const code = Buffer.concat([UEFI_CODE, Buffer.from(`${TEXT}\0`, 'utf16le')]);
  assert(code.length <= block, 'code and text for UEFI are one block');
  const program = Buffer.alloc(2 * block);
  const put = (at: number, ...values: readonly number[]): void => {
    values.forEach((value, index) => program.writeUInt32LE(value, at + 4 * index));
  };
  program.write('MZ', 0);
  put(60, headers);
  program.write('PE', headers);
  // One section for x86-64, with an optional header of 112 bytes; a program that can be loaded anywhere.
  put(headers + 4, 0x1_8664, 0, 0, 0, 0x22_0070);
  const optional = headers + 24;
  // PE32+ magic, sizes of code and data, entry point, and base of code.
  put(optional, 0x20b, block, 0, 0, page, page);
  // Section and file alignment; then image size, header size, checksum and subsystem (EFI application).
  put(optional + 32, page, block);
  put(optional + 56, 2 * page, block, 0, 10);
  const section = optional + 112;
  program.write('.text', section);
  put(section + 8, code.length, page, block, block);
  put(section + 36, 0x6000_0020);
  code.copy(program, block);
  return program;
}

/** The bytes of a listing: the hexadecimal before the first double space of each line. */
function machineCode(listing: string): Buffer {
  const lines = listing.trim().split('\n');
  return Buffer.from(lines.map((line) => (line.trim().split('  ')[0] ?? '').replaceAll(' ', '')).join(''), 'hex');
}
