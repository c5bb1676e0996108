package example;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.bouncycastle.crypto.Digest;
import org.bouncycastle.crypto.digests.Blake3Digest;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.params.Blake3Parameters;
import org.bouncycastle.math.ec.rfc8032.Ed25519;
import org.bouncycastle.util.encoders.Hex;

/** The hashes and signatures of docs/spec/formats.md, sections 3 and 4. */
final class Crypto {
  /** The points of small order, without their sign bit. Anybody can sign with such a key. */
  private static final Set<String> SMALL_ORDER =
      Set.of(
          "0000000000000000000000000000000000000000000000000000000000000000",
          "0100000000000000000000000000000000000000000000000000000000000000",
          "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
          "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
          "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a");

  /** The first edition whose entries follow the cofactored equation. */
  private static final int COFACTORED_SINCE = 11;

  private Crypto() {}

  static ByteString blake3(ByteString data) {
    return finish(new Blake3Digest(), data);
  }

  static ByteString blake3(Path file) throws IOException {
    Digest digest = new Blake3Digest();
    try (InputStream input = Files.newInputStream(file)) {
      byte[] buffer = new byte[1 << 16];
      for (int length; (length = input.read(buffer)) >= 0; ) {
        digest.update(buffer, 0, length);
      }
    }
    return finish(digest, ByteString.EMPTY);
  }

  static ByteString domain(String tag, ByteString data) {
    Blake3Digest digest = new Blake3Digest();
    digest.init(Blake3Parameters.key(blake3(ByteString.copyFrom(tag, US_ASCII)).toByteArray()));
    return finish(digest, data);
  }

  /** A hash in the log's tree: the prefix is 0 for a leaf, and 1 for two hashes. */
  static ByteString logHash(int prefix, ByteString data) {
    Digest digest = new SHA256Digest();
    digest.update((byte) prefix);
    return finish(digest, data);
  }

  private static ByteString finish(Digest digest, ByteString rest) {
    digest.update(rest.toByteArray(), 0, rest.size());
    byte[] hash = new byte[32];
    digest.doFinal(hash, 0);
    return ByteString.copyFrom(hash);
  }

  /** What the author of an entry, or a co-signer, signs. */
  static byte[] entryMessage(ByteString chainId, int purpose, ByteString entryId) {
    ByteBuffer message = message("cairn v1 entry signature", chainId, 4 + 32);
    return message.putInt(purpose).put(entryId.toByteArray()).array();
  }

  /** What a member signs. */
  static byte[] cosignatureMessage(ByteString chainId, ByteString headerHash, long cosignedAtMs) {
    ByteBuffer message = message("cairn v1 cosignature", chainId, 32 + 8);
    return message.put(headerHash.toByteArray()).putLong(cosignedAtMs).array();
  }

  private static ByteBuffer message(String tag, ByteString chainId, int rest) {
    ByteBuffer message = ByteBuffer.allocate(tag.length() + chainId.size() + rest);
    return message.put(tag.getBytes(US_ASCII)).put(chainId.toByteArray());
  }

  /** Whether the signature satisfies the strict equation. */
  static boolean isSigned(ByteString key, byte[] message, ByteString signature) {
    return isWellFormed(key, signature)
        && Ed25519.verify(signature.toByteArray(), 0, key.toByteArray(), 0, message, 0, message.length);
  }

  /** Whether the signature of an entry is valid under a checkpoint of this edition. */
  static boolean isEntrySigned(ByteString key, byte[] message, ByteString signature, int edition) {
    return isSigned(key, message, signature)
        || edition >= COFACTORED_SINCE
            && isWellFormed(key, signature)
            && CofactoredEquation.holds(key, message, signature);
  }

  private static boolean isWellFormed(ByteString key, ByteString signature) {
    return key.size() == 32
        && signature.size() == 64
        && !hasSmallOrder(key)
        && !hasSmallOrder(signature.substring(0, 32));
  }

  private static boolean hasSmallOrder(ByteString point) {
    byte[] y = point.toByteArray();
    y[31] &= 0x7f;
    return SMALL_ORDER.contains(Hex.toHexString(y));
  }

  static String hex(ByteString bytes) {
    return Hex.toHexString(bytes.toByteArray());
  }
}
