"""The x86-64 machine code that replaces the clock functions of the vDSO.

The code reads the real time with a system call and applies the parameters that precede it. These
have two slots, so that an update is atomic: new values go to the unused slot, and one 8-byte write
selects it. Values are in nanoseconds. The rate is a fraction of 2^32 and applies from the base, so
a drifting clock never jumps.

    result = now + (now - base) * rate / 2^32 + offset
"""

LISTING = """
.intel_syntax noprefix
slot:     .quad 0
          .quad 0, 0, 0                    # base, rate, offset
          .quad 0, 0, 0
          .quad 0
clock_gettime:
          mov   eax, 228
          syscall
          test  eax, eax
          jnz   2f
          test  edi, edi                   # CLOCK_REALTIME
          jz    1f
          cmp   edi, 5                     # CLOCK_REALTIME_COARSE
          jne   2f
1:        imul  rax, [rsi], 1000000000
          add   rax, [rsi + 8]
          call  adjust
          mov   [rsi], rax
          mov   [rsi + 8], rdx
          xor   eax, eax
2:        ret
gettimeofday:
          mov   eax, 96
          syscall
          test  eax, eax
          jnz   2f
          test  rdi, rdi
          jz    2f
          imul  rcx, [rdi + 8], 1000
          imul  rax, [rdi], 1000000000
          add   rax, rcx
          call  adjust
          mov   [rdi], rax
          mov   rax, rdx
          xor   edx, edx
          mov   ecx, 1000
          div   rcx
          mov   [rdi + 8], rax
          xor   eax, eax
2:        ret
time:
          push  rdi
          sub   rsp, 16
          xor   edi, edi
          mov   rsi, rsp
          call  clock_gettime
          pop   rax
          pop   rdx
          pop   rdi
          test  rdi, rdi
          jz    2f
          mov   [rdi], rax
2:        ret
adjust:                                    # rax: nanoseconds -> rax: seconds, rdx: nanoseconds
          lea   r8, [rip + slot]
          add   r8, [r8]
          mov   rcx, rax
          sub   rax, [r8 + 8]
          imul  qword ptr [r8 + 16]
          shrd  rax, rdx, 32
          add   rax, rcx
          add   rax, [r8 + 24]
          cqo
          mov   ecx, 1000000000
          idiv  rcx
          ret
"""
"""The assembly source of CODE. It uses no callee-saved register."""

CODE = bytes(64) + bytes.fromhex(
    "b8e40000000f0585c0752285ff740583ff05751948690600ca9a3b48034608e8"
    "630000004889064889560831c0c3b8600000000f0585c075324885ff742d4869"
    "4f08e803000048690700ca9a3b4801c8e8320000004889074889d031d2b9e803"
    "000048f7f14889470831c0c3574883ec1031ff4889e6e885ffffff585a5f4885"
    "ff7403488907c34c8d0532ffffff4d03004889c1492b400849f76810480facd0"
    "204801c8490340184899b900ca9a3b48f7f9c3"
)
ENTRIES = {"clock_gettime": 64, "gettimeofday": 110, "time": 172}
"""The offset of each function in CODE."""
SLOT_BYTES = 24
