package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import cairn.v1.CodeStatusOuterClass.Evidence;
import cairn.v1.CodeStatusOuterClass.EvidenceState;
import cairn.v1.Entry.EntryKind;
import cairn.v1.Entry.Envelope;
import cairn.v1.Entry.Signature;
import cairn.v1.Entry.SignaturePurpose;
import cairn.v1.Entry.SignedEntry;
import cairn.v1.Entry.Visibility;
import cairn.v1.LedgerServiceGrpc;
import cairn.v1.LedgerServiceGrpc.LedgerServiceBlockingStub;
import cairn.v1.LedgerServiceOuterClass.EntryState;
import cairn.v1.LedgerServiceOuterClass.EntryStatus;
import cairn.v1.LedgerServiceOuterClass.GetGenesisRequest;
import cairn.v1.LedgerServiceOuterClass.GetMapProofRequest;
import cairn.v1.LedgerServiceOuterClass.GetReceiptRequest;
import cairn.v1.LedgerServiceOuterClass.SubmitEntryRequest;
import cairn.v1.LedgerServiceOuterClass.WaitFor;
import cairn.v1.Proof.ProofFile;
import cairn.v1.Proof.Receipt;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import example.Verifier.Facts;
import example.Verifier.NotVerified;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.math.ec.rfc8032.Ed25519;
import org.bouncycastle.util.encoders.Hex;

/** Records a document over gRPC, and verifies receipts. */
public final class Portal {
  private static final String USAGE =
      "usage: Portal record KEY DOCUMENT TITLE PROOF\n"
          + "       Portal verify PROOF...\n"
          + "Set CAIRN_CHAIN_ID, and to record also CAIRN_NODE: HOST:PORT, or http://HOST:PORT without TLS, with commas.";

  private static final Pattern LOOPBACK = Pattern.compile("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[::1]):\\d+");
  /** A ledger may reject an entry that is valid for longer: see `cairn genesis show`. */
  private static final Duration LIFETIME = Duration.ofMinutes(10);

  private final ByteString chainId;
  private final Verifier verifier;

  private Portal(ByteString chainId) {
    this.chainId = chainId;
    this.verifier = new Verifier(chainId);
  }

  public static void main(String[] args) throws IOException {
    String chainId = System.getenv().getOrDefault("CAIRN_CHAIN_ID", "");
    String nodes = System.getenv().getOrDefault("CAIRN_NODE", "");
    boolean records = args.length == 5 && args[0].equals("record") && !nodes.isEmpty();
    boolean verifies = args.length > 1 && args[0].equals("verify");
    if (!chainId.matches("\\p{XDigit}{64}") || !(records || verifies)) {
      System.err.println(USAGE);
      System.exit(2);
    }
    Portal portal = new Portal(ByteString.copyFrom(Hex.decode(chainId)));
    boolean succeeded = true;
    if (records) {
      SignedEntry entry = portal.sign(readKey(Path.of(args[1])), Path.of(args[2]), args[3]);
      succeeded = portal.record(entry, nodes.split(","), Path.of(args[4]));
    } else {
      for (String file : List.of(args).subList(1, args.length)) {
        succeeded &= portal.verify(Path.of(file));
      }
    }
    System.exit(succeeded ? 0 : 1);
  }

  private static Ed25519PrivateKeyParameters readKey(Path file) throws IOException {
    String line = Files.readString(file).strip();
    if (!line.matches("cairn-author-key-v1 \\p{XDigit}{64}")) {
      throw new IOException(file + " is no author's key without a passphrase");
    }
    return new Ed25519PrivateKeyParameters(Hex.decode(line.split(" ")[1]));
  }

  /** The entry for a document. Everybody will be able to read its hash and its title. */
  private SignedEntry sign(Ed25519PrivateKeyParameters key, Path document, String title) throws IOException {
    ByteString hash = Crypto.blake3(document);
    ByteString body = Evidence.newBuilder().setHash(hash).setTitle(title).build().toByteString();
    ByteString author = ByteString.copyFrom(key.generatePublicKey().getEncoded());
    byte[] nonce = new byte[16];
    new SecureRandom().nextBytes(nonce);
    ByteString envelope =
        Envelope.newBuilder()
            .setChainId(chainId)
            .setKind(EntryKind.ENTRY_KIND_EVIDENCE)
            .setAuthor(author)
            .setNonce(ByteString.copyFrom(nonce))
            .setNotAfterMs(Instant.now().plus(LIFETIME).toEpochMilli())
            .setVisibility(Visibility.VISIBILITY_PUBLIC)
            .setBodyHash(Crypto.blake3(body))
            .setBodyLen(body.size())
            .setSubject(hash)
            .build()
            .toByteString();
    SignaturePurpose purpose = SignaturePurpose.SIGNATURE_PURPOSE_AUTHOR;
    byte[] message = Crypto.entryMessage(chainId, purpose.getNumber(), Crypto.blake3(envelope));
    byte[] signed = new byte[Ed25519.SIGNATURE_SIZE];
    key.sign(Ed25519.Algorithm.Ed25519, null, message, 0, message.length, signed, 0);
    Signature.Builder signature =
        Signature.newBuilder().setPublicKey(author).setPurpose(purpose).setSignature(ByteString.copyFrom(signed));
    return SignedEntry.newBuilder().setEnvelope(envelope).addSignatures(signature).setBody(body).build();
  }

  /**
   * Asks one node after another until one proves the entry, because any other answer may be false. A signed entry
   * is recorded once, however often it is submitted. A later run fetches the receipt of the first one.
   */
  private boolean record(SignedEntry entry, String[] nodes, Path proof) throws IOException {
    ByteString entryId = Crypto.blake3(entry.getEnvelope());
    Envelope wanted = Envelope.parseFrom(entry.getEnvelope());
    for (String node : nodes) {
      ManagedChannelBuilder<?> builder = ManagedChannelBuilder.forTarget(node.replaceFirst("^https?://", ""));
      ManagedChannel channel = (usesTls(node) ? builder : builder.usePlaintext()).build();
      try {
        LedgerServiceBlockingStub ledger = LedgerServiceGrpc.newBlockingStub(channel).withDeadlineAfter(30, SECONDS);
        Receipt receipt = ledger.getReceipt(findOrSubmit(ledger, entry, wanted.getSubject())).getReceipt();
        Envelope found = Envelope.parseFrom(receipt.getEnvelope());
        Verifier.require(
            found.getKind() == wanted.getKind()
                && found.getAuthor().equals(wanted.getAuthor())
                && found.getBodyHash().equals(wanted.getBodyHash()),
            "EVIDENCE_EXISTS: it shows an entry with another key or other fields, such as the title");
        ProofFile.Builder file = ProofFile.newBuilder().setReceipt(receipt).setBody(entry.getBody());
        file.setGenesis(ledger.getGenesis(GetGenesisRequest.getDefaultInstance()).getGenesis());
        String text = Verifier.write(file.build());
        Facts facts = verifier.verify(text);
        System.out.println((facts.entryId.equals(entryId) ? "recorded as " : "recorded before as ") + describe(facts));
        Files.writeString(proof, text);
        return true;
      } catch (StatusRuntimeException | InvalidProtocolBufferException | NotVerified error) {
        System.err.println(node + ": " + error.getMessage());
        if (error.getCause() instanceof IOException && usesTls(node) && !node.startsWith("https://")) {
          System.err.println("if that node serves without TLS, write http://" + node);
        }
      } finally {
        channel.shutdownNow();
      }
    }
    System.err.println("no node proved entry " + Crypto.hex(entryId) + "; unless it was rejected, it may be recorded");
    return false;
  }

  /** An address without a scheme means TLS, unless it is loopback. */
  private static boolean usesTls(String node) {
    return !node.startsWith("http://") && !LOOPBACK.matcher(node).matches();
  }

  /** Submits the entry unless the node knows the document. Only the receipt will prove what the node says here. */
  private static GetReceiptRequest findOrSubmit(LedgerServiceBlockingStub ledger, SignedEntry entry, ByteString hash)
      throws InvalidProtocolBufferException, NotVerified {
    GetMapProofRequest lookup = GetMapProofRequest.newBuilder().setNamespace("evidence").setKey(hash).build();
    ByteString state = ledger.getMapProof(lookup).getReceipt().getProof().getValue();
    if (!state.isEmpty()) {
      return GetReceiptRequest.newBuilder().setLeafIndex(EvidenceState.parseFrom(state).getLeafIndex()).build();
    }
    SubmitEntryRequest.Builder request = SubmitEntryRequest.newBuilder().setEntry(entry.toByteString());
    EntryStatus status = ledger.submitEntry(request.setWaitFor(WaitFor.WAIT_FOR_CERTIFIED).build()).getStatus();
    // A rejection throws FAILED_PRECONDITION. The call succeeds for a pending entry, and on a 0.1.4 node for a rejected one.
    if (status.getState() != EntryState.ENTRY_STATE_CERTIFIED) {
      throw new NotVerified((status.getState() + " " + status.getReason() + " " + status.getDetail()).strip());
    }
    return GetReceiptRequest.newBuilder().setEntryId(Crypto.blake3(entry.getEnvelope())).build();
  }

  private boolean verify(Path proof) throws IOException {
    try {
      Facts facts = verifier.verify(new String(Files.readAllBytes(proof), UTF_8));
      System.out.println(proof + ": verified: " + describe(facts));
      return true;
    } catch (NotVerified error) {
      System.out.println(proof + ": NOT VERIFIED: " + error.getMessage());
      return false;
    }
  }

  private static String describe(Facts facts) {
    Envelope envelope = facts.envelope;
    return "entry " + Crypto.hex(facts.entryId)
        + ", " + envelope.getKind()
        + (envelope.getSubject().isEmpty() ? "" : " about " + Crypto.hex(envelope.getSubject()))
        + ", signed by " + Crypto.hex(envelope.getAuthor())
        + ", certified in epoch " + facts.epoch
        + " by " + Instant.ofEpochMilli(facts.recordedByMs)
        + (facts.detectOnly ? "; WARNING: one institution alone could have certified another history" : "");
  }
}
