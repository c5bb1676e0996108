package example;

import static java.math.BigInteger.ONE;
import static java.math.BigInteger.TWO;
import static java.math.BigInteger.ZERO;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import org.bouncycastle.crypto.digests.SHA512Digest;
import org.bouncycastle.util.Arrays;

/**
 * The cofactored equation of docs/spec/formats.md, section 4, which Bouncy Castle 1.72 does not offer. This code is
 * slow, and is needed only for a signature that the library has rejected.
 */
final class CofactoredEquation {
  private static final BigInteger P = ONE.shiftLeft(255).subtract(BigInteger.valueOf(19));
  private static final BigInteger ORDER = ONE.shiftLeft(252).add(new BigInteger("27742317777372353535851937790883648493"));
  private static final BigInteger D = divide(BigInteger.valueOf(-121665), BigInteger.valueOf(121666));
  private static final BigInteger ROOT_OF_MINUS_ONE = TWO.modPow(P.shiftRight(2), P);
  private static final BigInteger COFACTOR = BigInteger.valueOf(8);
  private static final Point BASE = Point.decode(divide(BigInteger.valueOf(4), BigInteger.valueOf(5)));

  private CofactoredEquation() {}

  /** Whether the equation holds, with canonical A, R and S. The caller rejects points of small order. */
  static boolean holds(ByteString key, byte[] message, ByteString signature) {
    ByteString commitment = signature.substring(0, 32);
    Point a = Point.decode(littleEndian(key.toByteArray()));
    Point r = Point.decode(littleEndian(commitment.toByteArray()));
    BigInteger s = littleEndian(signature.substring(32).toByteArray());
    if (a == null || r == null || s.compareTo(ORDER) >= 0) {
      return false;
    }
    byte[] input = Arrays.concatenate(commitment.toByteArray(), key.toByteArray(), message);
    byte[] hash = new byte[64];
    SHA512Digest digest = new SHA512Digest();
    digest.update(input, 0, input.length);
    digest.doFinal(hash, 0);
    BigInteger k = littleEndian(hash).mod(ORDER);
    return BASE.times(s).times(COFACTOR).isSame(r.plus(a.times(k)).times(COFACTOR));
  }

  private static BigInteger littleEndian(byte[] bytes) {
    return new BigInteger(1, Arrays.reverse(bytes));
  }

  private static BigInteger divide(BigInteger dividend, BigInteger divisor) {
    return dividend.multiply(divisor.modInverse(P)).mod(P);
  }

  /** A point of the curve, in affine coordinates. */
  private static final class Point {
    private final BigInteger x;
    private final BigInteger y;

    Point(BigInteger x, BigInteger y) {
      this.x = x;
      this.y = y;
    }

    /** The point with this canonical encoding (RFC 8032, 5.1.3), or null. */
    static Point decode(BigInteger encoding) {
      BigInteger y = encoding.clearBit(255);
      BigInteger square = divide(y.pow(2).subtract(ONE), D.multiply(y.pow(2)).add(ONE));
      BigInteger x = square.modPow(P.add(BigInteger.valueOf(3)).shiftRight(3), P);
      if (!x.modPow(TWO, P).equals(square)) {
        x = x.multiply(ROOT_OF_MINUS_ONE).mod(P);
      }
      if (y.compareTo(P) >= 0 || !x.modPow(TWO, P).equals(square)) {
        return null;
      }
      return new Point(x.testBit(0) == encoding.testBit(255) ? x : x.negate().mod(P), y);
    }

    Point plus(Point other) {
      BigInteger xs = x.multiply(other.x);
      BigInteger ys = y.multiply(other.y);
      BigInteger term = D.multiply(xs).multiply(ys).mod(P);
      BigInteger mixed = x.multiply(other.y).add(other.x.multiply(y));
      return new Point(divide(mixed, ONE.add(term)), divide(ys.add(xs), ONE.subtract(term)));
    }

    Point times(BigInteger factor) {
      Point product = new Point(ZERO, ONE);
      for (int bit = factor.bitLength() - 1; bit >= 0; bit--) {
        product = product.plus(product);
        if (factor.testBit(bit)) {
          product = product.plus(this);
        }
      }
      return product;
    }

    boolean isSame(Point other) {
      return x.equals(other.x) && y.equals(other.y);
    }
  }
}
