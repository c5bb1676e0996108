package example;

import cairn.v1.BlockOuterClass.Checkpoint;
import cairn.v1.BlockOuterClass.Cosignature;
import cairn.v1.BlockOuterClass.EpochChange;
import cairn.v1.BlockOuterClass.Genesis;
import cairn.v1.BlockOuterClass.Header;
import cairn.v1.BlockOuterClass.Member;
import cairn.v1.BlockOuterClass.MemberSet;
import cairn.v1.BlockOuterClass.QuorumPolicy;
import cairn.v1.Entry.EntryKind;
import cairn.v1.Entry.Envelope;
import cairn.v1.Entry.LogLeaf;
import cairn.v1.Entry.Signature;
import cairn.v1.Entry.SignaturePurpose;
import cairn.v1.Entry.Visibility;
import cairn.v1.Proof.InclusionProof;
import cairn.v1.Proof.ProofFile;
import cairn.v1.Proof.Receipt;
import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Verifies receipts offline. The numbers are those of the sections of docs/spec/verify-a-receipt.md. */
public final class Verifier {
  /** Read the changelog before you raise this: a later edition may verify differently. */
  private static final int NEWEST_EDITION = 11;

  private static final String BEGIN = "-----BEGIN CAIRN PROOF-----";
  private static final String END = "-----END CAIRN PROOF-----";
  private static final Comparator<ByteString> BYTES = ByteString.unsignedLexicographicalComparator();

  /** The receipt is invalid, or of a kind that this class cannot verify. */
  public static final class NotVerified extends Exception {
    private static final long serialVersionUID = 1;

    NotVerified(String why) {
      super(why);
    }
  }

  /** What a receipt proves. */
  public static final class Facts {
    public ByteString entryId;
    /** Has the entry's kind and author. The subject of a document's entry is its hash. */
    public Envelope envelope;
    public long epoch;
    /** By the members' clocks, in milliseconds since 1970. */
    public long recordedByMs;
    /** Whether a policy let one institution alone certify two histories. Tell the reader. */
    public boolean detectOnly;
  }

  private final ByteString chainId;

  /** Take the chain id from the institutions, and not from a node or a receipt. */
  public Verifier(ByteString chainId) {
    this.chainId = chainId;
  }

  /** The text of a proof file. */
  public static String write(ProofFile file) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(file.toByteArray());
    return BEGIN + "\n" + lines + "\n" + END + "\n";
  }

  /** Verifies the text of a proof file. */
  public Facts verify(String text) throws NotVerified {
    ProofFile file = open(text);
    require(Crypto.domain("cairn v1 genesis", file.getGenesis()).equals(chainId), "it is of another ledger");
    MemberSet members = decode(Genesis.parser(), file.getGenesis()).getMembers();
    Receipt receipt = file.getReceipt();
    Facts facts = new Facts();
    facts.detectOnly = members.getPolicy().getDetectOnly();
    for (EpochChange change : receipt.getEpochChangesList()) {
      members = follow(members, change);
      facts.detectOnly |= members.getPolicy().getDetectOnly();
    }
    facts.epoch = members.getEpoch();
    facts.recordedByMs = certifiedBy(receipt.getCheckpoint(), members);
    facts.entryId = Crypto.blake3(receipt.getEnvelope());
    Header header = decode(Header.parser(), receipt.getCheckpoint().getHeader());
    facts.envelope = signedEnvelope(receipt, facts.entryId, file.getBody(), header.getRulesVersion());
    requireInLog(receipt, header);
    return facts;
  }

  /** 1: Open the file. */
  private static ProofFile open(String text) throws NotVerified {
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END, begin + BEGIN.length());
    require(begin >= 0 && end >= 0, "it is no proof file");
    String around = text.substring(0, begin) + text.substring(end + END.length());
    require(around.matches("\\uFEFF?\\p{IsWhite_Space}*"), "it has other text or a second proof, which nothing proves");
    String digits = text.substring(begin + BEGIN.length(), end).replaceAll("\\p{IsWhite_Space}", "");
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(digits);
    } catch (IllegalArgumentException error) {
      throw new NotVerified("its Base64 is damaged");
    }
    require(Base64.getEncoder().encodeToString(bytes).equals(digits), "its Base64 is damaged");
    ProofFile file = decode(ProofFile.parser(), ByteString.copyFrom(bytes));
    require(
        file.hasReceipt() && !file.hasMapReceipt() && !file.hasApplicant() && !file.hasConsistency(),
        "it is no receipt of an entry; use `cairn proof verify`");
    return file;
  }

  /** 1: Only canonical bytes are read. */
  private static <M extends Message> M decode(Parser<M> parser, ByteString bytes) throws NotVerified {
    try {
      M message = DiscardUnknownFieldsParser.wrap(parser).parseFrom(bytes);
      require(message.toByteString().equals(bytes), "a message is not canonical, or newer than this application");
      return message;
    } catch (InvalidProtocolBufferException error) {
      throw new NotVerified("a message is damaged");
    }
  }

  /** 3 and 6: Verifies a checkpoint, and returns the time at which enough members had signed it. */
  private long certifiedBy(Checkpoint checkpoint, MemberSet set) throws NotVerified {
    Header header = decode(Header.parser(), checkpoint.getHeader());
    int edition = header.getRulesVersion();
    require(1 <= edition && edition <= NEWEST_EDITION, "this application does not support edition " + edition);
    require(header.getChainId().equals(chainId) && header.getCheckpoint(), "a header is no checkpoint of this ledger");
    require(
        areHashes(header.getParentHash(), header.getLogRoot(), header.getMapRoot())
            && areHashes(header.getOutcomesRoot(), header.getNextMembersHash()),
        "a header is incomplete");
    require(
        header.getEpoch() == set.getEpoch() && header.getMembersHash().equals(hash(set)),
        "a checkpoint is of other members");
    ByteString headerHash = Crypto.domain("cairn v1 header", checkpoint.getHeader());
    ByteString previous = ByteString.EMPTY;
    for (Cosignature one : checkpoint.getCosignaturesList()) {
      require(BYTES.compare(previous, one.getPublicKey()) < 0, "the cosignatures are out of order");
      previous = one.getPublicKey();
      cosigner(one, set);
      byte[] message = Crypto.cosignatureMessage(chainId, headerHash, one.getCosignedAtMs());
      require(Crypto.isSigned(one.getPublicKey(), message, one.getSignature()), "a cosignature is invalid");
    }
    List<Cosignature> byTime = new ArrayList<>(checkpoint.getCosignaturesList());
    byTime.sort((a, b) -> Long.compareUnsigned(a.getCosignedAtMs(), b.getCosignedAtMs()));
    List<Member> signed = new ArrayList<>();
    for (Cosignature one : byTime) {
      signed.add(cosigner(one, set));
      if (satisfy(signed, set.getPolicy())) {
        return one.getCosignedAtMs();
      }
    }
    throw new NotVerified("too few members have signed a checkpoint");
  }

  private static Member cosigner(Cosignature cosignature, MemberSet set) throws NotVerified {
    return set.getMembersList().stream()
        .filter(member -> member.getCosignKey().equals(cosignature.getPublicKey()))
        .findFirst()
        .orElseThrow(() -> new NotVerified("a cosignature is not a member's"));
  }

  private static boolean satisfy(List<Member> members, QuorumPolicy policy) {
    long count = members.stream().map(Member::getRaftId).distinct().count();
    long roles = members.stream().map(Member::getRoleValue).distinct().count();
    return count >= Integer.toUnsignedLong(policy.getThreshold())
        && roles >= Integer.toUnsignedLong(policy.getMinRoles());
  }

  /** 3: Returns the next members, if the current ones have certified them. */
  private MemberSet follow(MemberSet current, EpochChange change) throws NotVerified {
    require(!change.hasRestart(), "it has a disaster recovery, which this application cannot verify; use `cairn proof verify`");
    certifiedBy(change.getCheckpoint(), current);
    Header header = decode(Header.parser(), change.getCheckpoint().getHeader());
    MemberSet next = change.getNextMembers();
    require(
        next.getEpoch() == current.getEpoch() + 1
            && hash(next).equals(header.getNextMembersHash())
            && change.getOfficesCount() == 0,
        "a change of members is not the certified one");
    require(isAllowed(next), "the policy of the next members is not allowed");
    return next;
  }

  /** Whether the members can certify, and no institution alone can have two histories certified. */
  private static boolean isAllowed(MemberSet set) {
    List<Member> all = set.getMembersList();
    QuorumPolicy policy = set.getPolicy();
    if (policy.getThreshold() == 0 || policy.getMinRoles() == 0 || all.size() > 16 || !satisfy(all, policy)) {
      return false;
    }
    if (policy.getDetectOnly()) {
      return true;
    }
    // One institution signs on both sides, and the others are divided in every possible way.
    for (Member liar : all) {
      for (int division = 0; division < 1 << all.size(); division++) {
        List<Member> left = new ArrayList<>();
        List<Member> right = new ArrayList<>();
        for (int at = 0; at < all.size(); at++) {
          boolean lies = all.get(at).getInstitution().equals(liar.getInstitution());
          boolean isLeft = (division >> at & 1) == 1;
          if (lies || isLeft) {
            left.add(all.get(at));
          }
          if (lies || !isLeft) {
            right.add(all.get(at));
          }
        }
        if (satisfy(left, policy) && satisfy(right, policy)) {
          return false;
        }
      }
    }
    return true;
  }

  /** 4: Who signed the entry? */
  private Envelope signedEnvelope(Receipt receipt, ByteString entryId, ByteString body, int edition)
      throws NotVerified {
    Envelope envelope = decode(Envelope.parser(), receipt.getEnvelope());
    require(envelope.getChainId().equals(chainId), "the entry is of another ledger");
    require(
        envelope.getKind() != EntryKind.UNRECOGNIZED && envelope.getVisibility() != Visibility.UNRECOGNIZED,
        "the entry is damaged, or newer than this application");
    require(
        areHashes(envelope.getAuthor(), envelope.getBodyHash())
            && envelope.getNonce().size() == 16
            && (envelope.getSubject().isEmpty() || areHashes(envelope.getSubject()))
            && envelope.getKindValue() != 0
            && envelope.getVisibilityValue() != 0
            && envelope.getNotAfterMs() != 0,
        "the envelope is incomplete");
    require(receipt.getSignaturesCount() <= 16, "the entry has too many signatures");
    Comparator<Signature> order =
        Comparator.comparing(Signature::getPublicKey, BYTES).thenComparing(Signature::getPurposeValue);
    Signature previous = Signature.getDefaultInstance();
    List<ByteString> authors = new ArrayList<>();
    for (Signature one : receipt.getSignaturesList()) {
      require(order.compare(previous, one) < 0, "the signatures are out of order");
      previous = one;
      if (one.getPurpose() == SignaturePurpose.SIGNATURE_PURPOSE_AUTHOR) {
        authors.add(one.getPublicKey());
      } else {
        require(one.getPurpose() == SignaturePurpose.SIGNATURE_PURPOSE_APPROVAL, "a signature has no purpose");
      }
      byte[] message = Crypto.entryMessage(chainId, one.getPurposeValue(), entryId);
      require(Crypto.isEntrySigned(one.getPublicKey(), message, one.getSignature(), edition), "a signature is invalid");
    }
    require(authors.equals(List.of(envelope.getAuthor())), "the author has not signed");
    require(
        body.isEmpty() || body.size() == envelope.getBodyLen() && Crypto.blake3(body).equals(envelope.getBodyHash()),
        "the body is not that of the entry");
    return envelope;
  }

  /** 5: Is the entry in the log? */
  private static void requireInLog(Receipt receipt, Header header) throws NotVerified {
    InclusionProof proof = receipt.getInclusion();
    long index = proof.getLeafIndex();
    long last = header.getTreeSize() - 1;
    require(
        Long.compareUnsigned(index, header.getTreeSize()) < 0 && areHashes(proof.getParentHash()),
        "the entry is not in the log");
    LogLeaf.Builder leaf = LogLeaf.newBuilder().setParentHash(proof.getParentHash());
    leaf.setEnvelope(receipt.getEnvelope()).addAllSignatures(receipt.getSignaturesList());
    ByteString root = Crypto.logHash(0, leaf.build().toByteString());
    for (ByteString sibling : proof.getPathList()) {
      require(last != 0 && areHashes(sibling), "the path is damaged");
      if ((index & 1) == 1 || index == last) {
        root = Crypto.logHash(1, sibling.concat(root));
        while ((index & 1) == 0 && index != 0) {
          index >>>= 1;
          last >>>= 1;
        }
      } else {
        root = Crypto.logHash(1, root.concat(sibling));
      }
      index >>>= 1;
      last >>>= 1;
    }
    require(last == 0 && root.equals(header.getLogRoot()), "the entry is not in the log");
  }

  private static ByteString hash(MemberSet set) {
    return Crypto.domain("cairn v1 members", set.toByteString());
  }

  private static boolean areHashes(ByteString... values) {
    return Stream.of(values).allMatch(value -> value.size() == 32);
  }

  static void require(boolean holds, String otherwise) throws NotVerified {
    if (!holds) {
      throw new NotVerified(otherwise);
    }
  }
}
