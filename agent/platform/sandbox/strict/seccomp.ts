/** The seccomp filter for bubblewrap, as a classic BPF program (linux/filter.h, linux/seccomp.h). */

/** The denied system calls, with their numbers on x86-64 and ARM64. */
const DENIED = {
  socket: [41, 198], ptrace: [101, 117], process_vm_readv: [310, 270], process_vm_writev: [311, 271], pidfd_getfd: [438, 438],
  mount: [165, 40], umount2: [166, 39], pivot_root: [155, 41], chroot: [161, 51], unshare: [272, 97], setns: [308, 268],
  open_tree: [428, 428], move_mount: [429, 429], fsopen: [430, 430], fspick: [433, 433], mount_setattr: [442, 442], open_by_handle_at: [304, 265],
  keyctl: [250, 219], add_key: [248, 217], request_key: [249, 218], bpf: [321, 280], perf_event_open: [298, 241], userfaultfd: [323, 282],
  io_uring_setup: [425, 425], kexec_load: [246, 104], kexec_file_load: [320, 294], init_module: [175, 105], finit_module: [313, 273],
  delete_module: [176, 106], syslog: [103, 116],
} as const; // oxfmt-ignore
const CLONE = [56, 220] as const;
const CLONE3 = 435;
const AUDIT_ARCH = [0xc000_003e, 0xc000_00b7] as const;
const X32_BIT = 0x4000_0000;
const NAMESPACE_FLAGS = 0x7e02_0000;

const OP = { load: 0x20, ifEqual: 0x15, ifAtLeast: 0x35, ifAnyBit: 0x45, return: 0x06 } as const;
const OFFSET = { number: 0, architecture: 4, firstArgument: 16 } as const;
const VERDICT = { allow: 0x7fff_0000, kill: 0x8000_0000, eperm: 0x5_0001, enosys: 0x5_0026 } as const;

type Instruction = readonly [code: number, skipIfTrue: number, skipIfFalse: number, operand: number];

export function seccompFilter(architecture: 'x64' | 'arm64'): Buffer {
  const column = architecture === 'x64' ? 0 : 1;
  const load = (offset: number): Instruction => [OP.load, 0, 0, offset];
  const verdict = (value: number): Instruction => [OP.return, 0, 0, value];
  const when = (test: number, operand: number, value: number): Instruction[] => [[test, 0, 1, operand], verdict(value)];
  const program: readonly Instruction[] = [
    load(OFFSET.architecture),
    [OP.ifEqual, 1, 0, AUDIT_ARCH[column]],
    verdict(VERDICT.kill),
    load(OFFSET.number),
    ...when(OP.ifAtLeast, X32_BIT, VERDICT.eperm),
    ...Object.values(DENIED).flatMap((numbers) => when(OP.ifEqual, numbers[column], VERDICT.eperm)),
    // A filter cannot read the flags of clone3. On ENOSYS, libc falls back to clone.
    ...when(OP.ifEqual, CLONE3, VERDICT.enosys),
    [OP.ifEqual, 0, 3, CLONE[column]],
    load(OFFSET.firstArgument),
    ...when(OP.ifAnyBit, NAMESPACE_FLAGS, VERDICT.eperm),
    verdict(VERDICT.allow),
  ];
  const bytes = Buffer.alloc(program.length * 8);
  program.forEach(([code, ifTrue, ifFalse, operand], index) => {
    bytes.writeUInt16LE(code, index * 8);
    bytes.set([ifTrue, ifFalse], index * 8 + 2);
    bytes.writeUInt32LE(operand, index * 8 + 4);
  });
  return bytes;
}
