// Redirects the comparisons in `assertTrue(text.contains(phrase))` and `errorMessage().equals(…)`
// to Wording. Other comparisons, which may control a branch or a wait, stay unchanged.

package suite;

import java.util.BitSet;
import java.util.Set;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Label;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;

final class TextAssertions extends ClassVisitor {
  private static final Set<String> COMPARISONS =
      Set.of("equals", "contains", "startsWith", "endsWith");

  /** The ordinals of the asserted comparisons. The first pass finds them for the second. */
  private final BitSet asserted;

  private int comparisons;

  private TextAssertions(ClassVisitor next, BitSet asserted) {
    super(Opcodes.ASM9, next);
    this.asserted = asserted;
  }

  /** Returns null if the class has no such assertion. */
  static byte[] rewrite(byte[] bytes) {
    var reader = new ClassReader(bytes);
    var asserted = new BitSet();
    reader.accept(new TextAssertions(null, asserted), 0);
    if (asserted.isEmpty()) return null;
    var writer = new ClassWriter(0);
    reader.accept(new TextAssertions(writer, asserted), 0);
    return writer.toByteArray();
  }

  @Override
  public MethodVisitor visitMethod(
      int access, String name, String descriptor, String signature, String[] exceptions) {
    return new Calls(super.visitMethod(access, name, descriptor, signature, exceptions));
  }

  private final class Calls extends MethodVisitor {
    /** The comparison whose result is still on the stack, or -1. */
    private int pending = -1;

    private boolean hasErrorMessage;

    Calls(MethodVisitor next) {
      super(Opcodes.ASM9, next);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      hasErrorMessage |= name.equals("errorMessage");
      if (owner.equals("java/lang/String")
          && COMPARISONS.contains(name)
          && descriptor.endsWith(";)Z")) {
        pending = comparisons++;
        if (hasErrorMessage && name.equals("equals")) asserted.set(pending);
        if (asserted.get(pending)) {
          String withReceiver = "(Ljava/lang/String;" + descriptor.substring(1);
          super.visitMethodInsn(Opcodes.INVOKESTATIC, "suite/Wording", name, withReceiver, false);
          return;
        }
      } else if (descriptor.startsWith("(Z") || descriptor.endsWith(")Z")) {
        if (pending >= 0 && name.equals("assertTrue")) asserted.set(pending);
        pending = -1;
      }
      super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
    }

    @Override
    public void visitJumpInsn(int opcode, Label label) {
      pending = -1;
      hasErrorMessage = false;
      super.visitJumpInsn(opcode, label);
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode == Opcodes.IOR) pending = -1;
      super.visitInsn(opcode);
    }

    @Override
    public void visitVarInsn(int opcode, int index) {
      if (opcode == Opcodes.ISTORE) pending = -1;
      super.visitVarInsn(opcode, index);
    }
  }
}
