/// `EntryKind`
pub static ENTRY_KIND: Enum = Enum { prefix: "ENTRY_KIND_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: label!("Not chosen", "未选择", "必须选择一种记录。"), since: 1 },
    Value { number: 1, name: "LOTTERY_OPEN", doc: doc!("Body: LotteryOpen."), label: label!("Opening of a lottery", "开设摇号", ""), since: 1 },
    Value { number: 2, name: "ROSTER_CHUNK", doc: doc!("Body: RosterChunk."), label: label!("Registration of applicants", "登记申请人", ""), since: 1 },
    Value { number: 3, name: "ROSTER_FREEZE", doc: doc!("Body: RosterFreeze."), label: label!("Lock of the list", "锁定名单", ""), since: 1 },
    Value { number: 4, name: "DICE_ROLL", doc: doc!("Body: DiceRoll."), label: label!("Dice or called digits", "报数字", ""), since: 1 },
    Value { number: 5, name: "SEED_CONTRIBUTION", doc: doc!("Body: SeedContribution."), label: label!("Contribution", "提交随机数", ""), since: 1 },
    Value { number: 6, name: "BEACON_ROUND", doc: doc!("Body: BeaconRound."), label: label!("Public random number", "公共随机数", ""), since: 1 },
    Value { number: 7, name: "BATCH_RESULT", doc: doc!("Body: BatchResult."), label: label!("Publication of results", "公布结果", ""), since: 1 },
    Value { number: 8, name: "LOTTERY_CERTIFY", doc: doc!("Body: LotteryCertify."), label: label!("Certificate of the result", "公证处确认", ""), since: 1 },
    Value { number: 9, name: "LOTTERY_VOID", doc: doc!("Body: LotteryVoid."), label: label!("Voiding of an attempt", "摇号作废", ""), since: 1 },
    Value { number: 10, name: "OBJECTION", doc: doc!("Body: Objection."), label: label!("Objection", "异议", ""), since: 1 },
    Value { number: 11, name: "RULING", doc: doc!("Body: Ruling."), label: label!("Ruling on an objection", "异议处理决定", ""), since: 1 },
    Value { number: 12, name: "PROMOTION", doc: doc!("Body: Promotion."), label: label!("Promotion from the waiting list", "候补递补", ""), since: 1 },
    Value { number: 13, name: "REDEMPTION", doc: doc!("Body: Redemption."), label: label!("Redemption of a prize", "领取名额", ""), since: 1 },
    Value { number: 14, name: "ROSTER_CORRECTION", doc: doc!("Body: RosterCorrection. Since edition 4."), label: label!("Correction of the list", "更正名单", ""), since: 4 },
    Value { number: 15, name: "UNIT_CHOICES", doc: doc!("Body: UnitChoices. Since edition 4."), label: label!("Choices of winners", "选房", ""), since: 4 },
    Value { number: 20, name: "EVIDENCE", doc: doc!("Body: Evidence."), label: label!("Record of a document", "文件存证", ""), since: 1 },
    Value { number: 21, name: "NAMED_VALUE", doc: doc!("Body: NamedValue. Since edition 8."), label: label!("Value under a name", "登记事项", ""), since: 8 },
    Value { number: 22, name: "TRANSACTION", doc: doc!("Body: Transaction. Since edition 10."), label: label!("Register transaction", "登记事务", ""), since: 10 },
    Value { number: 30, name: "CODE_ISSUE", doc: doc!("Body: CodeIssue."), label: label!("Issue of health codes", "发放健康码", ""), since: 1 },
    Value { number: 31, name: "STATUS_ORDER", doc: doc!("Body: StatusOrder."), label: label!("Order", "赋码决定", ""), since: 1 },
    Value { number: 32, name: "STATUS_CHUNK", doc: doc!("Body: StatusChunk."), label: label!("Codes of an order", "赋码决定所列的健康码", ""), since: 1 },
    Value { number: 33, name: "MANDATE_GRANT", doc: doc!("Body: Mandate."), label: label!("Mandate", "授权", ""), since: 1 },
    Value { number: 34, name: "MANDATE_REVOKE", doc: doc!("Body: MandateRevoke."), label: label!("Revocation of a mandate", "撤销授权", ""), since: 1 },
    Value { number: 35, name: "REGION_RULE", doc: doc!("Body: RegionRule."), label: label!("Rules of a region", "地区规则", ""), since: 1 },
    Value { number: 36, name: "CHECK_IN", doc: doc!("Body: CheckIn."), label: label!("Check-in", "签到", ""), since: 1 },
    Value { number: 37, name: "APPEAL", doc: doc!("Body: Appeal."), label: label!("Appeal", "申诉", ""), since: 1 },
    Value { number: 38, name: "DECISION", doc: doc!("Body: Decision."), label: label!("Decision about an appeal", "处理申诉", ""), since: 1 },
    Value { number: 39, name: "BODY_ERASURE", doc: doc!("Body: BodyErasure."), label: label!("Erasure of contents", "清除记录内容", ""), since: 1 },
    Value { number: 40, name: "MEMBERSHIP_CHANGE", doc: doc!("Body: MembershipChange."), label: label!("Change of members", "成员变更", ""), since: 1 },
    Value { number: 41, name: "AUTHOR_REGISTER", doc: doc!("Body: Author."), label: label!("Registration of an author", "登记新单位", ""), since: 1 },
    Value { number: 42, name: "AUTHOR_REKEY", doc: doc!("Body: AuthorRekey."), label: label!("New key of an author", "更换单位密钥", ""), since: 1 },
    Value { number: 43, name: "AUTHOR_REVOKE", doc: doc!("Body: AuthorRevoke."), label: label!("Revocation of an author's key", "撤销单位密钥", ""), since: 1 },
    Value { number: 44, name: "MEMBERSHIP_RESTART", doc: doc!("Body: MembershipRestart."), label: label!("Disaster recovery", "灾难恢复", ""), since: 1 },
    Value { number: 45, name: "RULES_CHANGE", doc: doc!("Body: RulesChange."), label: label!("Change of the rules", "升级规则", ""), since: 1 },
    Value { number: 46, name: "MEMBERSHIP_PREPARATION", doc: doc!("Body: MembershipPreparation. Since edition 5."), label: label!("Preparation of a change of members", "成员变更准备", ""), since: 5 },
    Value { number: 50, name: "RECOGNITION", doc: doc!("Body: Recognition."), label: label!("Recognition of another ledger", "承认其他账本", ""), since: 1 },
    Value { number: 51, name: "RECOGNITION_REVOKE", doc: doc!("Body: RecognitionRevoke."), label: label!("End of a recognition", "撤销承认", ""), since: 1 },
    Value { number: 52, name: "ORDER_REJECTION", doc: doc!("Body: OrderRejection."), label: label!("Rejection of an order", "拒绝赋码决定", ""), since: 1 },
] };
/// `Visibility`
pub static VISIBILITY: Enum = Enum { prefix: "VISIBILITY_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "PUBLIC", doc: doc!("Everybody."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "RESTRICTED", doc: doc!("The node's operator and auditors."), label: NO_LABEL, since: 1 },
] };
/// `SignaturePurpose`
pub static SIGNATURE_PURPOSE: Enum = Enum { prefix: "SIGNATURE_PURPOSE_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "AUTHOR", doc: doc!("Signature of the author that the envelope specifies. Each entry has exactly one."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "APPROVAL", doc: doc!("Signature of a co-signer, such as the notary of a lottery or the health authority for a status order."), label: NO_LABEL, since: 1 },
] };
/// `Role`
pub static ROLE: Enum = Enum { prefix: "ROLE_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: label!("Not chosen", "未选择", "单位和成员机构必须有角色。授权中不选，表示赋码决定不需要批准；地区规则中不选，表示不能申诉。"), since: 1 },
    Value { number: 1, name: "NOTARY", doc: doc!("Supervises lotteries."), label: label!("Notary", "公证处", "监督摇号。"), since: 1 },
    Value { number: 2, name: "GOVERNMENT", doc: doc!("A government department."), label: label!("Government department", "政府部门", ""), since: 1 },
    Value { number: 3, name: "INSTITUTE", doc: doc!("Publishes the results of lotteries."), label: label!("Institute", "研究机构", "可以公布摇号结果。"), since: 1 },
    Value { number: 4, name: "ORGANISER", doc: doc!("Opens lotteries."), label: label!("Organiser", "主办方", "开设摇号。"), since: 1 },
    Value { number: 5, name: "REGISTRAR", doc: doc!("Registers applicants."), label: label!("Registrar", "登记单位", "登记申请人。"), since: 1 },
    Value { number: 6, name: "AUTHORITY", doc: doc!("Issues health codes and orders changes of their status."), label: label!("Issuing authority", "发码部门", "发放健康码，并作出改变其状态的赋码决定。"), since: 1 },
    Value { number: 7, name: "HEALTH", doc: doc!("Approves status orders."), label: label!("Health authority", "卫生部门", "批准改变健康码状态的赋码决定。"), since: 1 },
    Value { number: 8, name: "POINT_OF_SALE", doc: doc!("Hands out prizes: a pharmacy, a shop."), label: label!("Point of sale", "销售点", "向中签者交付奖品，例如药店或商店。"), since: 1 },
] };
/// `RejectReason`
pub static REJECT_REASON: Enum = Enum { prefix: "REJECT_REASON_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not rejected."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "EXPIRED", doc: doc!("The block's timestamp is later than the entry's not_after_ms."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "NOT_AFTER_TOO_FAR", doc: doc!("not_after_ms is further ahead than the ledger's max_entry_lifetime_ms allows."), label: NO_LABEL, since: 1 },
    Value { number: 3, name: "BODY_MALFORMED", doc: doc!("The body is not the canonical encoding of the message that its kind requires."), label: NO_LABEL, since: 1 },
    Value { number: 4, name: "FIELD_OUT_OF_RANGE", doc: doc!("A field is outside of its allowed range."), label: NO_LABEL, since: 1 },
    Value { number: 5, name: "ROLE_NOT_ALLOWED", doc: doc!("The author's role may not submit this kind of entry."), label: NO_LABEL, since: 1 },
    Value { number: 6, name: "APPROVAL_MISSING", doc: doc!("An approval that the rule asks for is missing."), label: NO_LABEL, since: 1 },
    Value { number: 7, name: "APPROVAL_UNEXPECTED", doc: doc!("An approval is present that the rule does not ask for."), label: NO_LABEL, since: 1 },
    Value { number: 8, name: "SUBJECT_MISMATCH", doc: doc!("The envelope's subject is not what the body is about."), label: NO_LABEL, since: 1 },
    Value { number: 9, name: "ALLOWANCE_SPENT", doc: doc!("The author's hourly quota of recorded or rejected entries is used up."), label: NO_LABEL, since: 1 },
    Value { number: 10, name: "SIGNER_UNKNOWN", doc: doc!("A signer's key belongs to no author, or was replaced or revoked."), label: NO_LABEL, since: 1 },
    Value { number: 11, name: "EDITION_TOO_EARLY", doc: doc!("The ledger's rules do not know this kind of entry yet: its members have to change to a later edition first."), label: NO_LABEL, since: 1 },
    Value { number: 12, name: "IDEMPOTENCY_KEY_USED", doc: doc!("The author has recorded an entry with this idempotency key before. Since edition 5."), label: NO_LABEL, since: 5 },
    Value { number: 20, name: "LOTTERY_EXISTS", doc: doc!("A lottery with this id exists."), label: NO_LABEL, since: 1 },
    Value { number: 21, name: "LOTTERY_UNKNOWN", doc: doc!("No lottery has this id."), label: NO_LABEL, since: 1 },
    Value { number: 22, name: "LOTTERY_WRONG_STAGE", doc: doc!("The lottery's stage does not allow this entry."), label: NO_LABEL, since: 1 },
    Value { number: 23, name: "LOTTERY_WRONG_ATTEMPT", doc: doc!("The lottery is in another attempt."), label: NO_LABEL, since: 1 },
    Value { number: 24, name: "LOTTERY_WRONG_OFFICE", doc: doc!("Only the author that the lottery's rules name for this task may submit the entry."), label: NO_LABEL, since: 1 },
    Value { number: 25, name: "ROSTER_SERIAL_GAP", doc: doc!("first_serial is not the next free serial."), label: NO_LABEL, since: 1 },
    Value { number: 26, name: "ROSTER_DUPLICATE_TAG", doc: doc!("A tag is in the chunk twice, or on the roster already."), label: NO_LABEL, since: 1 },
    Value { number: 27, name: "ROSTER_FULL", doc: doc!("The roster would have more rows or tickets than allowed."), label: NO_LABEL, since: 1 },
    Value { number: 28, name: "ROSTER_MISMATCH", doc: doc!("The root or the number of rows differs from what the nodes computed."), label: NO_LABEL, since: 1 },
    Value { number: 29, name: "CONTRIBUTOR_UNKNOWN", doc: doc!("In a lottery's rules: no member and no author is registered with this name and seed key. In a contribution: the lottery has no such contributor, or has dropped it."), label: NO_LABEL, since: 1 },
    Value { number: 30, name: "CONTRIBUTION_TWICE", doc: doc!("This contributor has already contributed to this attempt."), label: NO_LABEL, since: 1 },
    Value { number: 31, name: "CONTRIBUTION_INVALID", doc: doc!("The BLS signature is not valid over this lottery's contribution message."), label: NO_LABEL, since: 1 },
    Value { number: 32, name: "CONTRIBUTION_LATE", doc: doc!("The block's timestamp is later than the close of contributions."), label: NO_LABEL, since: 1 },
    Value { number: 33, name: "BEACON_WRONG_ROUND", doc: doc!("The round is not the one that the lottery pinned."), label: NO_LABEL, since: 1 },
    Value { number: 34, name: "BEACON_INVALID", doc: doc!("The signature is not the beacon's for this round."), label: NO_LABEL, since: 1 },
    Value { number: 35, name: "BEACON_CLOSE_NOT_CERTIFIED", doc: doc!("The chain has no certificate which shows that contributions closed before the round was public."), label: NO_LABEL, since: 1 },
    Value { number: 36, name: "BATCH_OUT_OF_ORDER", doc: doc!("Another batch is next, or all batches are published."), label: NO_LABEL, since: 1 },
    Value { number: 37, name: "BATCH_MISMATCH", doc: doc!("The serials are not those that the draw gives."), label: NO_LABEL, since: 1 },
    Value { number: 38, name: "DOCUMENT_NOT_RECORDED", doc: doc!("The document that the entry cites, or has to cite, is not on the ledger as evidence."), label: NO_LABEL, since: 1 },
    Value { number: 39, name: "VOID_ROUND_PENDING", doc: doc!("The pinned round may be public already: record it first, so that the ranking is known before the void."), label: NO_LABEL, since: 1 },
    Value { number: 40, name: "VOID_NOT_ABSENT", doc: doc!("A contributor that the void names as absent is not absent, or still has time to contribute."), label: NO_LABEL, since: 1 },
    Value { number: 41, name: "OBJECTION_LATE", doc: doc!("The period for objections is over. Against a certified result only single rows can be objected to."), label: NO_LABEL, since: 1 },
    Value { number: 42, name: "OBJECTION_UNKNOWN", doc: doc!("The lottery has no such objection. In a lottery opened before edition 3: this attempt has none."), label: NO_LABEL, since: 1 },
    Value { number: 43, name: "OBJECTION_RULED", doc: doc!("The objection has a ruling already."), label: NO_LABEL, since: 1 },
    Value { number: 44, name: "OBJECTIONS_OPEN", doc: doc!("The period for objections is not over, or an objection has no ruling yet."), label: NO_LABEL, since: 1 },
    Value { number: 45, name: "ATTEMPT_TAINTED", doc: doc!("An objection against the whole attempt was upheld: the attempt can only be voided."), label: NO_LABEL, since: 1 },
    Value { number: 46, name: "PROMOTION_NOT_FREE", doc: doc!("A prize is not free: no ruling struck its row, and it can still be redeemed or was redeemed."), label: NO_LABEL, since: 1 },
    Value { number: 47, name: "PROMOTION_MISMATCH", doc: doc!("The serials are not the next ones of the waiting list."), label: NO_LABEL, since: 1 },
    Value { number: 48, name: "LOTTERIES_TOO_MANY", doc: doc!("Too many lotteries are taking contributions: wait until one of them has closed."), label: NO_LABEL, since: 1 },
    Value { number: 49, name: "RULING_EARLY", doc: doc!("An objection can be upheld only after the rules' objection period, in which those concerned can answer."), label: NO_LABEL, since: 1 },
    Value { number: 50, name: "CODE_EXISTS", doc: doc!("One of the health codes was issued before."), label: NO_LABEL, since: 1 },
    Value { number: 51, name: "CODE_UNKNOWN", doc: doc!("One of the health codes was never issued."), label: NO_LABEL, since: 1 },
    Value { number: 52, name: "OUTSIDE_MANDATE", doc: doc!("No mandate in force covers authority, reason, status, region and duration."), label: NO_LABEL, since: 1 },
    Value { number: 53, name: "ORDER_UNKNOWN", doc: doc!("The ledger has no such order."), label: NO_LABEL, since: 1 },
    Value { number: 54, name: "ORDER_COMPLETE", doc: doc!("The order has all of its chunks."), label: NO_LABEL, since: 1 },
    Value { number: 55, name: "ORDER_CHUNK_OUT_OF_ORDER", doc: doc!("Another chunk is next, or the codes do not follow those of the chunk before."), label: NO_LABEL, since: 1 },
    Value { number: 56, name: "ORDER_MISMATCH", doc: doc!("The chunks do not add up to the order's count or root."), label: NO_LABEL, since: 1 },
    Value { number: 57, name: "CODE_STALE_SEQUENCE", doc: doc!("A health code has another sequence than the order expects: it was changed in the meantime."), label: NO_LABEL, since: 1 },
    Value { number: 58, name: "CODE_OTHER_REGION", doc: doc!("The health code belongs to another region."), label: NO_LABEL, since: 1 },
    Value { number: 59, name: "MANDATE_WRONG_GRANTER", doc: doc!("The author is not a granter of mandates."), label: NO_LABEL, since: 1 },
    Value { number: 60, name: "MANDATE_UNKNOWN", doc: doc!("This authority has no mandate in force for this region."), label: NO_LABEL, since: 1 },
    Value { number: 61, name: "CORRECTION_UNKNOWN", doc: doc!("The order to be corrected is unknown, or of another region."), label: NO_LABEL, since: 1 },
    Value { number: 62, name: "REGION_RULE_MISSING", doc: doc!("The region has no rule, or its rule does not provide for this."), label: NO_LABEL, since: 1 },
    Value { number: 63, name: "CHECK_IN_WRONG_STATION", doc: doc!("The region's rule does not list the author as a station."), label: NO_LABEL, since: 1 },
    Value { number: 64, name: "CHECK_IN_TIME", doc: doc!("observed_at_ms is later than the block's timestamp, or too long before it."), label: NO_LABEL, since: 1 },
    Value { number: 65, name: "APPEAL_OPEN", doc: doc!("An appeal for this code against this order is open already."), label: NO_LABEL, since: 1 },
    Value { number: 66, name: "APPEAL_UNKNOWN", doc: doc!("The ledger has no such appeal."), label: NO_LABEL, since: 1 },
    Value { number: 67, name: "APPEAL_DECIDED", doc: doc!("The appeal was decided before."), label: NO_LABEL, since: 1 },
    Value { number: 68, name: "DECISION_WRONG_OFFICE", doc: doc!("The author does not have the role that decides appeals in this region."), label: NO_LABEL, since: 1 },
    Value { number: 69, name: "ORDER_NOT_IN_EFFECT", doc: doc!("The order has not taken effect."), label: NO_LABEL, since: 1 },
    Value { number: 70, name: "EVIDENCE_EXISTS", doc: doc!("The document is on the ledger already."), label: NO_LABEL, since: 1 },
    Value { number: 77, name: "VERSION_CONFLICT", doc: doc!("The version is not the next one under this name: another entry came first. Since edition 8."), label: NO_LABEL, since: 8 },
    Value { number: 71, name: "RECOGNITION_UNKNOWN", doc: doc!("This region does not recognise this ledger."), label: NO_LABEL, since: 1 },
    Value { number: 72, name: "ORDER_REJECTION_EXISTS", doc: doc!("This region has rejected this order before."), label: NO_LABEL, since: 1 },
    Value { number: 73, name: "ERASURE_UNKNOWN", doc: doc!("No earlier block has recorded this entry."), label: NO_LABEL, since: 1 },
    Value { number: 74, name: "ERASURE_NOT_ALLOWED", doc: doc!("The body is public, empty, or of a kind that must be kept."), label: NO_LABEL, since: 1 },
    Value { number: 75, name: "ERASURE_TOO_EARLY", doc: doc!("The chunk's order has not taken effect."), label: NO_LABEL, since: 1 },
    Value { number: 76, name: "ERASURE_TWICE", doc: doc!("The body is erased already."), label: NO_LABEL, since: 1 },
    Value { number: 130, name: "ERASURE_TOO_FAR", doc: doc!("The last block of the erasure does not exist yet, or is not older than the erasure says. Since edition 7."), label: NO_LABEL, since: 7 },
    Value { number: 80, name: "MEMBERSHIP_WRONG_OFFICE", doc: doc!("The author is not the governance key of a current member, or withdraws a prepared change that it did not sign."), label: NO_LABEL, since: 1 },
    Value { number: 81, name: "MEMBERSHIP_PENDING", doc: doc!("The chain does not carry the certificate of the previous change of members yet."), label: NO_LABEL, since: 1 },
    Value { number: 82, name: "MEMBERSHIP_STALE_EPOCH", doc: doc!("The next set's epoch is not the current epoch + 1: another change came first. Draft the change again."), label: NO_LABEL, since: 1 },
    Value { number: 83, name: "MEMBERSHIP_UNCHANGED", doc: doc!("Members and policy are the current ones."), label: NO_LABEL, since: 1 },
    Value { number: 84, name: "MEMBERSHIP_RAFT_ID", doc: doc!("A raft_id is neither 0 nor that of a current member of the same institution, or is out of order."), label: NO_LABEL, since: 1 },
    Value { number: 85, name: "MEMBERSHIP_UNSOUND", doc: doc!("A member has an invalid field, two members share a key, or an author with the same key has another name."), label: NO_LABEL, since: 1 },
    Value { number: 86, name: "MEMBERSHIP_POLICY", doc: doc!("The next set's policy can never be satisfied, or one institution alone could break it."), label: NO_LABEL, since: 1 },
    Value { number: 87, name: "MEMBERSHIP_KEY_TAKEN", doc: doc!("A cosigning or governance key was used by another member or author before."), label: NO_LABEL, since: 1 },
    Value { number: 88, name: "MEMBERSHIP_NO_RESTART", doc: doc!("A disaster recovery cannot be submitted as an entry. New members apply it when they start from a backup."), label: NO_LABEL, since: 1 },
    Value { number: 89, name: "RULES_OUT_OF_ORDER", doc: doc!("rules_version is not the current one + 1, or from_height is not ahead."), label: NO_LABEL, since: 1 },
    Value { number: 78, name: "MEMBERSHIP_NOT_PREPARED", doc: doc!("This change of members is not the prepared one: it was withdrawn, replaced or made already. Since edition 5."), label: NO_LABEL, since: 5 },
    Value { number: 79, name: "MEMBERSHIP_ADDRESS", doc: doc!("A new address cannot be dialled, or two members have the same one. Since edition 5."), label: NO_LABEL, since: 5 },
    Value { number: 90, name: "AUTHOR_UNKNOWN", doc: doc!("No author has this id. An author's id is the first key that it signed with."), label: NO_LABEL, since: 1 },
    Value { number: 91, name: "AUTHOR_KEY_TAKEN", doc: doc!("The key belongs or belonged to an author or a member. Each needs a key of its own."), label: NO_LABEL, since: 1 },
    Value { number: 92, name: "AUTHOR_REVOKED", doc: doc!("The author's key is revoked already."), label: NO_LABEL, since: 1 },
    Value { number: 93, name: "AUTHOR_NEEDED", doc: doc!("Without this author the members could not satisfy the policy any more: replace its key instead."), label: NO_LABEL, since: 1 },
    Value { number: 100, name: "REDEMPTION_WRONG_ROW", doc: doc!("Identity hash, holder key, tag, tier, weight and path do not lead to the frozen roster's root."), label: NO_LABEL, since: 1 },
    Value { number: 101, name: "REDEMPTION_NOT_A_WINNER", doc: doc!("The row did not win, or has lost its prize."), label: NO_LABEL, since: 1 },
    Value { number: 102, name: "REDEMPTION_TWICE", doc: doc!("The prize was redeemed before."), label: NO_LABEL, since: 1 },
    Value { number: 103, name: "REDEMPTION_WINDOW", doc: doc!("The time to redeem the prize is over, or the rules provide for none."), label: NO_LABEL, since: 1 },
    Value { number: 104, name: "REDEMPTION_HOLDER_INVALID", doc: doc!("The signature is not the holder's for this shop and time."), label: NO_LABEL, since: 1 },
    Value { number: 105, name: "REDEMPTION_CODE_EXPIRED", doc: doc!("The holder signed too long before the block's timestamp, or too far after it."), label: NO_LABEL, since: 1 },
    Value { number: 106, name: "BEACON_UNKNOWN", doc: doc!("In a lottery's rules: the genesis lists no beacon with this chain hash."), label: NO_LABEL, since: 1 },
    Value { number: 107, name: "OBJECTIONS_TOO_MANY", doc: doc!("The lottery has as many open and upheld objections as one void can take over. Decide open ones first, or object to the attempt as a whole."), label: NO_LABEL, since: 1 },
    Value { number: 108, name: "TEST_DRAW", doc: doc!("The lottery is a test draw, which is never certified."), label: NO_LABEL, since: 1 },
    Value { number: 109, name: "NOTICE_PERIOD", doc: doc!("The roster has not been public for as long as the lottery's rules say."), label: NO_LABEL, since: 1 },
    Value { number: 110, name: "ROSTER_FINAL", doc: doc!("The roster cannot be corrected: the lottery's rules have no notice period, or the seed has begun."), label: NO_LABEL, since: 1 },
    Value { number: 111, name: "ROSTER_SEEN", doc: doc!("People have seen a draw of this roster. Only a ruling can take a prize from a row now."), label: NO_LABEL, since: 1 },
    Value { number: 112, name: "UNIT_TAKEN", doc: doc!("Another winner has chosen this unit."), label: NO_LABEL, since: 1 },
    Value { number: 113, name: "CHOICE_OUT_OF_TURN", doc: doc!("It is another winner's turn to choose."), label: NO_LABEL, since: 1 },
    Value { number: 114, name: "CHOICE_NOT_POSSIBLE", doc: doc!("The row has no prize, or has chosen already."), label: NO_LABEL, since: 1 },
    Value { number: 115, name: "UNIT_UNKNOWN", doc: doc!("The unit is not on the list to which the lottery committed. Since edition 5."), label: NO_LABEL, since: 5 },
    Value { number: 116, name: "HEARING_REQUIRED", doc: doc!("Another winner has chosen since. The row can lose its unit only after an objection against it, and the period in which it can answer. Since edition 5."), label: NO_LABEL, since: 5 },
    Value { number: 117, name: "ORDER_REJECTION_UNKNOWN", doc: doc!("This region does not reject this order, so there is no rejection to end. Since edition 7."), label: NO_LABEL, since: 7 },
    Value { number: 118, name: "APPEAL_BY_PARTY", doc: doc!("An authority, or an approver of the order, can file only the first appeal for a code against it. Another office has to file this one. Since edition 8."), label: NO_LABEL, since: 8 },
] };
pub(crate) static ENVELOPE: Schema = Schema { name: "Envelope", doc: doc!("The part of an entry that is signed. The entry id is the plain BLAKE3 hash of the envelope."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "chain_id", doc: doc!("32 bytes: chain id of the ledger that the entry is for."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "kind", doc: doc!("Selects the message type of the body."), label: NO_LABEL, kind: Kind::Enum(&ENTRY_KIND), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "author", doc: doc!("32 bytes, Ed25519: the key that the author signs with."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "nonce", doc: doc!("16 random bytes. The nonce distinguishes two entries with the same content."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "not_after_ms", doc: doc!("When the entry expires, in milliseconds since 1970. A block with a later timestamp rejects the entry."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "visibility", doc: doc!("Who may read the body."), label: NO_LABEL, kind: Kind::Enum(&VISIBILITY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "body_hash", doc: doc!("32 bytes: plain BLAKE3 of the body."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "body_len", doc: doc!("Length of the body in bytes."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "subject", doc: doc!("32 bytes, or absent: what the entry is about, such as a lottery's id, an order's id or a document's hash. Public even if the body is restricted."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Envelope { fn schema() -> &'static Schema { &ENVELOPE } }
pub(crate) static SIGNATURE: Schema = Schema { name: "Signature", doc: doc!("One signature on an entry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "public_key", doc: doc!("32 bytes, Ed25519: the signer's key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "purpose", doc: doc!("Whether the author or a co-signer signed."), label: NO_LABEL, kind: Kind::Enum(&SIGNATURE_PURPOSE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "signature", doc: doc!("64 bytes, Ed25519."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Signature { fn schema() -> &'static Schema { &SIGNATURE } }
pub(crate) static SIGNED_ENTRY: Schema = Schema { name: "SignedEntry", doc: doc!("An entry as it is submitted, stored and served. This message is not hashed as a whole: the log's leaf commits to the envelope and the signatures, and the envelope commits to the body."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "envelope", doc: doc!("Canonical bytes of an Envelope."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&ENVELOPE) },
    Field { tag: 2, name: "signatures", doc: doc!("Ascending by (public_key, purpose). Only signatures that the rule requires are allowed."), label: NO_LABEL, kind: Kind::Message(&SIGNATURE), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "body", doc: doc!("Canonical bytes of the message that the envelope's kind selects. Empty if the body is withheld or erased."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "values", doc: doc!("Canonical bytes of a NamedValue for each write of a transaction, in the order of the writes. Other kinds of entries have no values. A restricted value is empty if it is withheld or erased. Since edition 10."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 10, choice: false, holds: Some(&NAMED_VALUE) },
] };
impl Described for crate::v1::SignedEntry { fn schema() -> &'static Schema { &SIGNED_ENTRY } }
pub(crate) static LOG_LEAF: Schema = Schema { name: "LogLeaf", doc: doc!("The data of an entry's leaf in the ledger's log, as canonical bytes."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "parent_hash", doc: doc!("32 bytes: hash of the header of the block before the entry's block. Through this hash, the log commits to all earlier headers."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "envelope", doc: doc!("Canonical bytes of the Envelope."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&ENVELOPE) },
    Field { tag: 3, name: "signatures", doc: doc!("The entry's signatures, as in SignedEntry."), label: NO_LABEL, kind: Kind::Message(&SIGNATURE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::LogLeaf { fn schema() -> &'static Schema { &LOG_LEAF } }
/// `CodeStatus`
pub static CODE_STATUS: Enum = Enum { prefix: "CODE_STATUS_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid in an order. In on_lapse: the order does not lapse."), label: label!("Not chosen", "未选择", "赋码决定的新状态必须选择。“到期后的状态”不选，表示赋码决定不会到期。"), since: 1 },
    Value { number: 1, name: "GREEN", doc: doc!("No restriction."), label: label!("Green", "绿码", "没有限制。"), since: 1 },
    Value { number: 2, name: "YELLOW", doc: doc!("Restricted."), label: label!("Yellow", "黄码", "受到限制。"), since: 1 },
    Value { number: 3, name: "RED", doc: doc!("Not admitted."), label: label!("Red", "红码", "不予放行。"), since: 1 },
] };
/// `OrderMode`
pub static ORDER_MODE: Enum = Enum { prefix: "ORDER_MODE_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: label!("Not chosen", "未选择", "作出赋码决定时必须选择。"), since: 1 },
    Value { number: 1, name: "ALL_OR_NOTHING", doc: doc!("The order changes no code."), label: label!("Change no code", "一个也不改变", "只要有一个码不能改变，整项赋码决定就不生效。"), since: 1 },
    Value { number: 2, name: "CODE_BY_CODE", doc: doc!("The order changes the other codes, and counts this code as rejected."), label: label!("Change the other codes", "改变其他的码", "不能改变的码记为被拒绝。"), since: 1 },
] };
/// `ActKind`
pub static ACT_KIND: Enum = Enum { prefix: "ACT_KIND_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "ORDERED", doc: doc!("A status order was accepted."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "TOOK_EFFECT", doc: doc!("A status order took effect."), label: NO_LABEL, since: 1 },
    Value { number: 3, name: "CODES_ISSUED", doc: doc!("Codes were issued."), label: NO_LABEL, since: 1 },
    Value { number: 4, name: "MANDATE_GRANTED", doc: doc!("The authority was granted a mandate."), label: NO_LABEL, since: 1 },
    Value { number: 5, name: "MANDATE_REVOKED", doc: doc!("A mandate of the authority was revoked."), label: NO_LABEL, since: 1 },
    Value { number: 6, name: "CODES_RENEWED", doc: doc!("Codes were renewed. Since edition 7."), label: NO_LABEL, since: 7 },
    Value { number: 7, name: "LEDGER_RECOGNISED", doc: doc!("Another ledger was recognised. Since edition 7."), label: NO_LABEL, since: 7 },
    Value { number: 8, name: "RECOGNITION_REVOKED", doc: doc!("The recognition of another ledger was revoked. Since edition 7."), label: NO_LABEL, since: 7 },
    Value { number: 9, name: "ORDER_REJECTED", doc: doc!("An order of another region or ledger was rejected. Since edition 7."), label: NO_LABEL, since: 7 },
    Value { number: 10, name: "REJECTION_REVOKED", doc: doc!("The rejection of an order was revoked. Since edition 7."), label: NO_LABEL, since: 7 },
] };
pub(crate) static MANDATE_POLICY: Schema = Schema { name: "MandatePolicy", doc: doc!("Who may grant and revoke mandates, set the rules of regions, and erase bodies. From edition 9 on, there is one special case: if the granters are exactly the offices of all founding members, and `required` is the founding members' threshold, then the offices and the threshold of the current members apply instead."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "granters", doc: doc!("32 bytes each, ascending: ids of the granters. A granter is an author with any role except authority."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "required", doc: doc!("Number of granters that must sign, the author included."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MandatePolicy { fn schema() -> &'static Schema { &MANDATE_POLICY } }
pub(crate) static MANDATE: Schema = Schema { name: "Mandate", doc: doc!("What an issuing authority may order in a region. A mandate is either in the genesis, or granted by an entry that granters sign. A later mandate for the same authority and region replaces the previous mandate, and cancels the incomplete orders under that mandate."), label: label!("Mandate", "授权", "规定一个发码部门在一个地区可以作出哪些赋码决定，由授权单位签名。它取代该部门在该地区以前的授权。"), fields: &[
    Field { tag: 1, name: "authority", doc: doc!("32 bytes: the id of an author with the role authority."), label: label!("Issuing authority", "发码部门", "获得授权的部门。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "region", doc: doc!("The region's name."), label: label!("Region", "地区", "授权所适用的地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "reasons", doc: doc!("Ascending: the reasons that an order may state."), label: label!("Reasons", "理由", "赋码决定只能使用这里列明的理由。"), kind: Kind::String, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "statuses", doc: doc!("Ascending: the statuses that an order may set. With green, an order may lift or shorten every yellow and red status in the region, including statuses that other authorities set. With yellow and red, an order may turn red into yellow."), label: label!("Statuses", "状态", "赋码决定只能设定这里列明的状态。列明绿码，就可以解除或缩短本地区所有黄码和红码，包括其他单位赋的。同时列明黄码和红码，就可以把红码改为黄码。"), kind: Kind::Enum(&CODE_STATUS), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "max_duration_ms", doc: doc!("How long an order for a status other than green may remain in effect, in milliseconds. 0: no limit."), label: label!("Longest duration", "最长期限", "黄码或红码最多可以持续多久。0 表示不限。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "approver_role", doc: doc!("The role of the author that must approve each order. Any role but authority. Unspecified: nobody approves."), label: label!("Who approves", "由谁批准", "每项赋码决定须由一家这种角色的单位批准，不能是发码部门。不选表示不需要批准。"), kind: Kind::Enum(&ROLE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Mandate { fn schema() -> &'static Schema { &MANDATE } }
pub(crate) static MANDATE_REVOKE: Schema = Schema { name: "MandateRevoke", doc: doc!("Revokes a mandate. Signed by granters. Orders that are in effect remain in effect. Orders whose chunks are incomplete never take effect."), label: label!("Revocation of a mandate", "撤销授权", "由授权单位签名。已生效的赋码决定继续有效，还不完整的赋码决定不再生效。"), fields: &[
    Field { tag: 1, name: "authority", doc: doc!("32 bytes: the authority's id."), label: label!("Issuing authority", "发码部门", "被撤销授权的部门。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "region", doc: doc!("The region's name."), label: label!("Region", "地区", "在哪个地区撤销授权。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MandateRevoke { fn schema() -> &'static Schema { &MANDATE_REVOKE } }
pub(crate) static MANDATE_STATE: Schema = Schema { name: "MandateState", doc: doc!("The map's value under (\"mandate\", authority ‖ region)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "mandate", doc: doc!("The newest mandate."), label: NO_LABEL, kind: Kind::Message(&MANDATE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "revoked", doc: doc!("Whether the mandate was revoked."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "leaf_index", doc: doc!("Leaf index of the entry that granted or revoked the mandate. 0 for mandates in the genesis."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MandateState { fn schema() -> &'static Schema { &MANDATE_STATE } }
pub(crate) static REGION_RULE: Schema = Schema { name: "RegionRule", doc: doc!("The rule of a region for check-ins, passes on paper and appeals. Signed by granters. A later rule of the same region replaces the previous one."), label: label!("Rules of a region", "地区规则", "规定一个地区的签到、纸质通行码和申诉，由授权单位签名。它取代该地区以前的规则。"), fields: &[
    Field { tag: 1, name: "region", doc: doc!("The region's name."), label: label!("Region", "地区", "规则所适用的地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "check_ins", doc: doc!("Number of check-ins that release a code. 0: check-ins release none, and all fields about them are absent."), label: label!("Check-ins needed", "签到次数", "签到多少次可以解除码的限制。0 表示签到不能解除限制，有关签到的其他各项都不填。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "consecutive", doc: doc!("Whether the check-ins must be on consecutive days."), label: label!("On consecutive days", "必须连续签到", "选“是”表示必须每天签到，中断后重新计次。"), kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "day_offset_minutes", doc: doc!("How many minutes before midnight UTC the region's day begins, below 1,440: 480 at UTC+8, 1,140 at UTC-5."), label: label!("Minutes from the start of the day to midnight UTC", "当地零点比世界时零点早多少分钟", "用来确定签到算在哪一天，须小于 1,440。北京时间填 480。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "release_from", doc: doc!("Ascending: the statuses that check-ins release a code from."), label: label!("Statuses that check-ins end", "可以解除的状态", "签到可以解除哪些状态。"), kind: Kind::Enum(&CODE_STATUS), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "release_to", doc: doc!("The status of a released code."), label: label!("Status afterwards", "解除后的状态", "签到次数达到后，码变为这个状态。"), kind: Kind::Enum(&CODE_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "stations", doc: doc!("32 bytes each, ascending: ids of the authors that may record check-ins."), label: label!("Stations", "签到点", "只有这里列出的单位可以记录签到。"), kind: Kind::Bytes, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "check_in_delay_ms", doc: doc!("How long after its observation a check-in can be recorded, in milliseconds."), label: label!("Time to record a check-in", "签到的记录期限", "签到后多久之内可以记入账本，逾期会被拒绝。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "paper_validity_ms", doc: doc!("How old a pass on paper may be, in milliseconds."), label: label!("Validity of passes on paper", "纸质通行码的有效期", "纸质通行码最多可以用多久。账本不强制执行，管理查验点的单位须把它写入查验规则。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "appeals_role", doc: doc!("The role of the authors that decide appeals. Any role but authority. Unspecified: there are no appeals."), label: label!("Who decides appeals", "由谁处理申诉", "这种角色的单位处理申诉，不能是发码部门。不选表示不能申诉。"), kind: Kind::Enum(&ROLE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RegionRule { fn schema() -> &'static Schema { &REGION_RULE } }
pub(crate) static REGION_RULE_STATE: Schema = Schema { name: "RegionRuleState", doc: doc!("The map's value under (\"region rule\", region)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "rule", doc: doc!("The rule in force."), label: NO_LABEL, kind: Kind::Message(&REGION_RULE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RegionRuleState { fn schema() -> &'static Schema { &REGION_RULE_STATE } }
pub(crate) static CODE_ISSUE: Schema = Schema { name: "CodeIssue", doc: doc!("Issues health codes with the status green, or renews existing ones. Submitted by an authority with a mandate for the region."), label: label!("Issue of health codes", "发放健康码", "发放新的绿码，或为已有的码续期。由在该地区有授权的发码部门提交。"), fields: &[
    Field { tag: 1, name: "region", doc: doc!("The region's name."), label: label!("Region", "地区", "这些码所属的地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "codes", doc: doc!("32 random bytes each, ascending."), label: label!("Health codes", "健康码", "随机生成，每个码代表一个人。一次最多 4,096 个。"), kind: Kind::Bytes, repeated: false, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "valid_until_ms", doc: doc!("Milliseconds since 1970: when the codes expire."), label: label!("Valid until", "有效期至", "到这个时间，码就过期。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "holders", doc: doc!("32 bytes for each code: commitment to the number of the holder's identity document. Absent if the codes are not bound to holders."), label: label!("Identity documents of the holders", "持码人的证件", "与每个码绑定的证件号码，账本上只有由它算出的承诺。不填表示都不绑定证件。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "renew", doc: doc!("Whether this entry renews existing codes, which only extends their validity. A code that would be yellow or red in the added time is not renewed. Since edition 7."), label: label!("Renewal", "续期", "这些码已经存在，只推迟到期时间。在延长的时间里会是黄码或红码的，不续期。"), kind: Kind::Bool, repeated: false, ascending: false, since: 7, choice: false, holds: None },
] };
impl Described for crate::v1::CodeIssue { fn schema() -> &'static Schema { &CODE_ISSUE } }
pub(crate) static STATUS_ORDER: Schema = Schema { name: "StatusOrder", doc: doc!("Orders a status for health codes, which follow in chunks. Submitted by an authority, and approved as the authority's mandate requires. The entry id is the order's id. The order takes effect with the last chunk."), label: label!("Order", "赋码决定", "改变一批健康码的状态。由发码部门提交，按授权的规定批准，列齐全部健康码后生效。"), fields: &[
    Field { tag: 1, name: "region", doc: doc!("The region's name."), label: label!("Region", "地区", "赋码决定所适用的地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "reason", doc: doc!("One of the reasons in the mandate."), label: label!("Reason", "理由", "必须是授权中列明的理由，所有人都能看到。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "legal_basis", doc: doc!("The legal basis."), label: label!("Legal basis", "法律依据", "例如文件的名称、编号和条款。所有人都能看到。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "status", doc: doc!("The new status."), label: label!("New status", "新的状态", "必须是授权中列明的状态。"), kind: Kind::Enum(&CODE_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "lapses_at_ms", doc: doc!("Milliseconds since 1970: when on_lapse replaces the status. 0: the status holds until the code expires."), label: label!("Holds until", "状态到期时间", "到时变为“到期后的状态”。不填表示一直保持到码过期。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "on_lapse", doc: doc!("The status after lapses_at_ms."), label: label!("Status afterwards", "到期后的状态", "填写了到期时间的，必须选择；没有填写的，不选。"), kind: Kind::Enum(&CODE_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "evidence_commitment", doc: doc!("32 bytes: commitment to the evidence."), label: label!("Evidence", "证据", "赋码决定所依据的证据。账本上只有由它算出的承诺，看不到内容。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "appeal_contact", doc: doc!("Where holders can appeal."), label: label!("Where to appeal", "申诉方式", "持码人可以向谁申诉：电话、地址或网址。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "count", doc: doc!("Number of codes in all chunks."), label: label!("Number of codes", "码的数量", "赋码决定一共列出多少个健康码。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "changes_root", doc: doc!("32 bytes: root over the changes of all chunks."), label: label!("Fingerprint of all changes", "全部改变的指纹", "由赋码决定列出的全部健康码算出，必须与之后提交的一致。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "mode", doc: doc!("What happens if a code cannot be changed."), label: label!("If a code cannot be changed", "有码不能改变时", "例如某个码在此期间已经改变。"), kind: Kind::Enum(&ORDER_MODE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 12, name: "operator", doc: doc!("Who at the authority issued the order: a number or a pseudonym, not a name. This field is public."), label: label!("Who gave the order", "经办人代号", "请填写工号或代号，不要填写姓名：所有人都能看到。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 13, name: "rule_version", doc: doc!("Version of the authority's own rules that the order follows."), label: label!("Version of the authority's rules", "部门规则的版本", "赋码决定按发码部门自己的哪一版规则作出。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 14, name: "corrects", doc: doc!("32 bytes: id of the order of the same region that this one corrects. Absent: it corrects none."), label: label!("Order that this one corrects", "所更正的赋码决定", "同一地区以前的一项赋码决定，它本身不会因此改变。不填表示不更正任何赋码决定。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StatusOrder { fn schema() -> &'static Schema { &STATUS_ORDER } }
pub(crate) static STATUS_CHUNK: Schema = Schema { name: "StatusChunk", doc: doc!("Lists codes of an order. Submitted by the order's authority."), label: label!("Codes of an order", "赋码决定所列的健康码", "列出一项赋码决定要改变的码，可以分几部分提交。由作出赋码决定的发码部门提交。"), fields: &[
    Field { tag: 1, name: "order_id", doc: doc!("32 bytes: the order's id."), label: label!("Order", "赋码决定", "这些码属于哪项赋码决定。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "first_change", doc: doc!("Number of codes in the chunks before this one."), label: label!("Codes listed before", "此前已列出的数量", "以前各部分一共列出了多少个码。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "codes", doc: doc!("32 bytes each, ascending within the chunk and across chunks."), label: label!("Health codes", "健康码", "要改变的码，接着上一部分按顺序排列。一次最多 4,096 个。"), kind: Kind::Bytes, repeated: false, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "expected_sequences", doc: doc!("For each code, the sequence number that the code has before the order."), label: label!("Sequences before the order", "应有的状态序号", "每个码在赋码决定之前的状态序号。如果码在此期间已经改变，就不能再由这项赋码决定改变。"), kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "blind", doc: doc!("32 random bytes. They blind CodeState.previous, so that the hash does not reveal a code's previous state."), label: label!("Random number for secrecy", "保密用的随机数", "防止别人推算出码以前的状态。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StatusChunk { fn schema() -> &'static Schema { &STATUS_CHUNK } }
pub(crate) static CHECK_IN: Schema = Schema { name: "CheckIn", doc: doc!("Records that a station saw the holders of codes. Submitted by a station of the region's rule."), label: label!("Check-in", "签到", "记录签到点见到了这些码的持码人，由签到点提交。每个码每天只计一次。"), fields: &[
    Field { tag: 1, name: "region", doc: doc!("The region's name."), label: label!("Region", "地区", "签到点所在地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "codes", doc: doc!("32 bytes each, ascending."), label: label!("Health codes", "健康码", "签到者的码，必须都属于该地区。一次最多 4,096 个。"), kind: Kind::Bytes, repeated: false, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "observed_at_ms", doc: doc!("Milliseconds since 1970: when the station saw the holders."), label: label!("Time of the check-in", "签到时间", "签到点见到持码人的时间。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CheckIn { fn schema() -> &'static Schema { &CHECK_IN } }
pub(crate) static CODE_STATE: Schema = Schema { name: "CodeState", doc: doc!("The map's value under (\"code\", code)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "status", doc: doc!("The status until lapses_at_ms."), label: NO_LABEL, kind: Kind::Enum(&CODE_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "sequence", doc: doc!("The sequence number of the state. It is 1 when the code is issued, and increases by 1 with each order or release."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "valid_from_ms", doc: doc!("Timestamp of the block that set the status."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "valid_until_ms", doc: doc!("Milliseconds since 1970: when the code expires."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "lapses_at_ms", doc: doc!("Milliseconds since 1970: when on_lapse replaces the status. 0: never."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "on_lapse", doc: doc!("The status after lapses_at_ms."), label: NO_LABEL, kind: Kind::Enum(&CODE_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "region", doc: doc!("The region's name."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "order_id", doc: doc!("32 bytes: id of the last order that changed the code. Absent: there was none."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "holder", doc: doc!("32 bytes: commitment to the number of the holder's identity document. Absent: there is none."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "check_ins", doc: doc!("Number of check-ins that count since the last change."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "last_check_in_day", doc: doc!("Day of the newest check-in that counts, in the region's days since 1970."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 12, name: "released_at_leaf", doc: doc!("Leaf index of the check-in that released the code from order_id. 0: it was not released."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 13, name: "previous", doc: doc!("32 bytes: hash of the previous state. Absent when issued."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CodeState { fn schema() -> &'static Schema { &CODE_STATE } }
pub(crate) static REPLACED_STATE: Schema = Schema { name: "ReplacedState", doc: doc!("A previous state of a code. Nodes keep it outside of the map."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "state", doc: doc!("Canonical bytes of the CodeState."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&CODE_STATE) },
    Field { tag: 2, name: "blind", doc: doc!("32 bytes if an order replaced the state: BLAKE3 of the code, keyed with the blind of the code's chunk. Otherwise absent."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ReplacedState { fn schema() -> &'static Schema { &REPLACED_STATE } }
pub(crate) static ORDER_STATE: Schema = Schema { name: "OrderState", doc: doc!("The map's value under (\"order\", order id)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "order", doc: doc!("The order."), label: NO_LABEL, kind: Kind::Message(&STATUS_ORDER), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "authority", doc: doc!("32 bytes: id of the authority that submitted the order."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "received", doc: doc!("Number of codes in the chunks so far."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "last_code", doc: doc!("32 bytes: the last code of the newest chunk. Absent from edition 5 on, because the map no longer contains codes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "chunk_leaves", doc: doc!("Leaf indexes of the chunks, in order."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "applied", doc: doc!("Whether the order has taken effect."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "leaf_index", doc: doc!("Leaf index of the StatusOrder."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "effect", doc: doc!("What the order did. Absent until the order takes effect."), label: NO_LABEL, kind: Kind::Message(&ORDER_EFFECT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::OrderState { fn schema() -> &'static Schema { &ORDER_STATE } }
pub(crate) static ORDER_EFFECT: Schema = Schema { name: "OrderEffect", doc: doc!("What an order did to the listed codes."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "changed", doc: doc!("Number of codes that changed."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "rejected", doc: doc!("Number of codes that could not be changed."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "rejected_root", doc: doc!("32 bytes: the Merkle root of the rejected changes. Absent if there are none."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "timestamp_ms", doc: doc!("Timestamp of the block in which the order took effect."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::OrderEffect { fn schema() -> &'static Schema { &ORDER_EFFECT } }
pub(crate) static AUTHORITY_ACT: Schema = Schema { name: "AuthorityAct", doc: doc!("A leaf of an authority's log. The leaf's data is the canonical encoding of this message."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "kind", doc: doc!("What happened."), label: NO_LABEL, kind: Kind::Enum(&ACT_KIND), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Index in the ledger's log of the entry that caused the act."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "height", doc: doc!("Height of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "timestamp_ms", doc: doc!("Timestamp of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "region", doc: doc!("The region's name."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "order_id", doc: doc!("32 bytes: the order's id. Only with orders."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "reason", doc: doc!("The order's reason. Only with orders."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "codes", doc: doc!("Number of codes that were ordered, changed, issued or renewed."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "rejected", doc: doc!("Number of codes that the order could not change, or that the renewal skipped because they were yellow or red."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "rejected_root", doc: doc!("32 bytes: the Merkle root of the rejected changes. Absent if there are none."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "until_ms", doc: doc!("Milliseconds since 1970: when the renewed codes expire, or when the recognition expires. Since edition 7."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 12, name: "genesis_hash", doc: doc!("32 bytes: chain id of the recognised ledger, or of the rejected order's ledger. Since edition 7."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 13, name: "rejected_order_id", doc: doc!("32 bytes: id of the rejected order. Since edition 7."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 7, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorityAct { fn schema() -> &'static Schema { &AUTHORITY_ACT } }
pub(crate) static AUTHORITY_LOG: Schema = Schema { name: "AuthorityLog", doc: doc!("The map's value under (\"acts of\", authority): size and root of the authority's log."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "size", doc: doc!("Number of acts."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "root", doc: doc!("32 bytes: root over the acts."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorityLog { fn schema() -> &'static Schema { &AUTHORITY_LOG } }
pub(crate) static ACT_RANGE: Schema = Schema { name: "ActRange", doc: doc!("Consecutive acts of an authority's log, with the proof that none is missing between them."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "first_index", doc: doc!("Index in the authority's log of the first act."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "acts", doc: doc!("The acts, in order."), label: NO_LABEL, kind: Kind::Message(&AUTHORITY_ACT), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "before", doc: doc!("32 bytes each: roots of the complete subtrees before the first act, from the left."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "after", doc: doc!("32 bytes each: roots of the complete subtrees after the last act, from the left."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ActRange { fn schema() -> &'static Schema { &ACT_RANGE } }
pub(crate) static ORDER_COUNTER: Schema = Schema { name: "OrderCounter", doc: doc!("The map's value under (\"order counter\", authority ‖ day ‖ reason): what an authority ordered for one reason on one UTC day."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "orders", doc: doc!("Number of orders."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "changed", doc: doc!("Number of codes changed by orders that took effect on this day."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "rejected", doc: doc!("Number of codes that these orders could not change."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::OrderCounter { fn schema() -> &'static Schema { &ORDER_COUNTER } }
pub(crate) static APPEAL: Schema = Schema { name: "Appeal", doc: doc!("Appeals against an order in effect, for the holder of a code. Any author can submit it."), label: label!("Appeal", "申诉", "代持码人对一项已生效的赋码决定提出申诉，任何已登记的单位都可以提交。"), fields: &[
    Field { tag: 1, name: "order_id", doc: doc!("32 bytes: the order's id."), label: label!("Order", "赋码决定", "申诉针对哪项赋码决定。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "code", doc: doc!("32 bytes: the health code."), label: label!("Health code", "健康码", "持码人的健康码。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "statement_commitment", doc: doc!("32 bytes: commitment to the holder's statement."), label: label!("Holder's statement", "持码人的陈述", "账本上只有由它算出的承诺，看不到内容。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Appeal { fn schema() -> &'static Schema { &APPEAL } }
pub(crate) static DECISION: Schema = Schema { name: "Decision", doc: doc!("Decides an appeal. Submitted by an author with the role that the region's rule specifies for appeals. A decision changes no health code."), label: label!("Decision about an appeal", "处理申诉", "由地区规则指定的单位提交。它不改变任何码：申诉成立的，由发码部门用新的赋码决定更正。"), fields: &[
    Field { tag: 1, name: "appeal_id", doc: doc!("32 bytes: entry id of the appeal."), label: label!("Appeal", "申诉", "处理的是哪项申诉。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "granted", doc: doc!("Whether the appeal is granted."), label: label!("The appeal is granted", "申诉成立", "选“否”表示驳回申诉。"), kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "reasons_commitment", doc: doc!("32 bytes: commitment to the reasons."), label: label!("Reasons", "理由", "账本上只有由它算出的承诺，看不到内容。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "correcting_order_id", doc: doc!("32 bytes: id of an order that corrects the one appealed against, if the appeal is granted and there is one. Otherwise absent."), label: label!("Correcting order", "用来更正的赋码决定", "申诉成立并且已有更正的赋码决定时填写，否则不填。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Decision { fn schema() -> &'static Schema { &DECISION } }
pub(crate) static APPEAL_STATE: Schema = Schema { name: "AppealState", doc: doc!("The map's value under (\"appeal\", entry id of the appeal)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "appeal", doc: doc!("The appeal. From edition 5 on, the health code is omitted, because the map no longer contains codes."), label: NO_LABEL, kind: Kind::Message(&APPEAL), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Leaf index of the Appeal."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "decision", doc: doc!("The decision. Absent while the appeal is open."), label: NO_LABEL, kind: Kind::Message(&DECISION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "decision_leaf_index", doc: doc!("Leaf index of the Decision."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AppealState { fn schema() -> &'static Schema { &APPEAL_STATE } }
pub(crate) static RECOGNITION: Schema = Schema { name: "Recognition", doc: doc!("Recognises health codes of another ledger in a region. Submitted by an authority with a mandate for the region. From edition 7 on, the entry also needs the approval that the mandate requires. A later recognition of the same ledger replaces the previous recognition. Recognition is not transitive: it excludes ledgers that the other ledger recognises."), label: label!("Recognition of another ledger", "承认其他账本", "本地区承认另一个账本的健康码，由在该地区有授权的发码部门提交。那个账本所承认的其他账本不包括在内。"), fields: &[
    Field { tag: 1, name: "region", doc: doc!("The region that recognises."), label: label!("Region that recognises", "作出承认的地区", "本账本中的地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "genesis_hash", doc: doc!("32 bytes: chain id of the other ledger."), label: label!("Number of the other ledger", "另一个账本的编号", "请与该账本的机构公布的编号对照。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "regions", doc: doc!("Ascending: the regions of the other ledger that are recognised."), label: label!("Regions that are recognised", "所承认的地区", "另一个账本中的哪些地区。"), kind: Kind::String, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "statuses", doc: doc!("Ascending: the statuses of the other ledger that are recognised."), label: label!("Statuses that are recognised", "所承认的状态", "另一个账本的哪些状态。"), kind: Kind::Enum(&CODE_STATUS), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "not_after_ms", doc: doc!("Milliseconds since 1970: when the recognition expires."), label: label!("Recognised until", "承认截止时间", "到这个时间，承认自动终止。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Recognition { fn schema() -> &'static Schema { &RECOGNITION } }
pub(crate) static RECOGNITION_REVOKE: Schema = Schema { name: "RecognitionRevoke", doc: doc!("Revokes a recognition. Submitted by an authority with a mandate for the region. From edition 7 on, the entry also needs the approval that the mandate requires."), label: label!("End of a recognition", "撤销承认", "本地区不再承认另一个账本的健康码，由在该地区有授权的发码部门提交。"), fields: &[
    Field { tag: 1, name: "region", doc: doc!("The region that recognised."), label: label!("Region that recognised", "作出承认的地区", "本账本中的地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "genesis_hash", doc: doc!("32 bytes: chain id of the other ledger."), label: label!("Number of the other ledger", "另一个账本的编号", "不再承认哪个账本。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RecognitionRevoke { fn schema() -> &'static Schema { &RECOGNITION_REVOKE } }
pub(crate) static RECOGNITION_STATE: Schema = Schema { name: "RecognitionState", doc: doc!("The map's value under (\"recognition\", chain id of the other ledger ‖ region)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "recognition", doc: doc!("The newest recognition."), label: NO_LABEL, kind: Kind::Message(&RECOGNITION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "authority", doc: doc!("32 bytes: id of the authority that submitted the newest entry about the recognition."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "revoked", doc: doc!("Whether the recognition was revoked."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "leaf_index", doc: doc!("Leaf index of that entry."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RecognitionState { fn schema() -> &'static Schema { &RECOGNITION_STATE } }
pub(crate) static ORDER_REJECTION: Schema = Schema { name: "OrderRejection", doc: doc!("States that a region does not recognise an order of another region or ledger, or revokes such a rejection. Submitted by an authority with a mandate for the region. From edition 7 on, the entry also needs the approval that the mandate requires. The order itself does not change."), label: label!("Rejection of an order", "拒绝赋码决定", "声明本地区不承认其他地区或其他账本的一项赋码决定，由在该地区有授权的发码部门提交。赋码决定本身不变。"), fields: &[
    Field { tag: 1, name: "region", doc: doc!("The region that does not recognise the order."), label: label!("Region that rejects the order", "拒绝赋码决定的地区", "本账本中的地区的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "genesis_hash", doc: doc!("32 bytes: chain id of the order's ledger, which can be this one."), label: label!("Number of the order's ledger", "赋码决定所在账本的编号", "可以是本账本，也可以是另一个账本。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "order_id", doc: doc!("32 bytes: the order's id."), label: label!("Order", "赋码决定", "不承认的是哪项赋码决定。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "reason", doc: doc!("Why the region does not recognise the order, or why it recognises the order again."), label: label!("Reason", "理由", "为什么不承认这项赋码决定，或为什么重新承认。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "revoke", doc: doc!("Whether this entry revokes the region's rejection of the order. Since edition 7."), label: label!("Ends the rejection", "撤回拒绝", "本地区重新承认这项赋码决定。"), kind: Kind::Bool, repeated: false, ascending: false, since: 7, choice: false, holds: None },
] };
impl Described for crate::v1::OrderRejection { fn schema() -> &'static Schema { &ORDER_REJECTION } }
pub(crate) static ORDER_REJECTION_STATE: Schema = Schema { name: "OrderRejectionState", doc: doc!("The map's value under (\"order rejection\", chain id of the order's ledger ‖ order id ‖ region)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "rejection", doc: doc!("The rejection, or the entry that revoked it."), label: NO_LABEL, kind: Kind::Message(&ORDER_REJECTION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "authority", doc: doc!("32 bytes: id of the authority that submitted the entry."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::OrderRejectionState { fn schema() -> &'static Schema { &ORDER_REJECTION_STATE } }
pub(crate) static BODY_ERASURE: Schema = Schema { name: "BodyErasure", doc: doc!("Erases restricted bodies on every node: either the bodies of the listed entries, or all bodies of one kind up to a block. Signed by granters."), label: label!("Erasure of contents", "清除记录内容", "从所有节点上删去一些记录的受限内容，由授权单位签名。证明仍然有效。"), fields: &[
    Field { tag: 1, name: "entry_ids", doc: doc!("32 bytes each, ascending: ids of the entries. Absent if a kind is specified."), label: label!("Entries", "记录", "要清除内容的记录的编号。一次最多 1,024 条。"), kind: Kind::Bytes, repeated: false, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "legal_basis", doc: doc!("The legal basis."), label: label!("Legal basis", "法律依据", "根据什么规定清除。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "kind", doc: doc!("Instead of entry_ids: the kind whose restricted bodies are erased. cairn entry erase fills in this field and the next two from a date. Since edition 7."), label: label!("Kind of entries", "记录的种类", "按种类清除时填写，此时不填记录的编号。命令 cairn entry erase 可以根据日期填好这一项和下面两项。"), kind: Kind::Enum(&ENTRY_KIND), repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 4, name: "through_height", doc: doc!("With a kind: the last block whose bodies are erased. Since edition 7."), label: label!("Up to block", "截至区块", "按种类清除时填写：清除到这个区块为止，包括这个区块。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 5, name: "before_ms", doc: doc!("With a kind: that block must be older than this time. Signers can therefore see, without querying a node, that nothing newer is erased. Since edition 7."), label: label!("Only entries from before", "只清除此前的记录", "按种类清除时填写：上面的区块必须早于这个时间。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 6, name: "values", doc: doc!("34 bytes each, ascending: values in transactions, each as the entry's id and the position of the write (2 bytes, big-endian, from 0). Absent if a kind is specified. Since edition 10."), label: label!("Values in transactions", "登记事务中的内容", "要清除的内容：每项是记录的编号，后接它在登记事务中的位置。命令 cairn entry erase 可以根据名称填好这一项。"), kind: Kind::Bytes, repeated: false, ascending: true, since: 10, choice: false, holds: None },
] };
impl Described for crate::v1::BodyErasure { fn schema() -> &'static Schema { &BODY_ERASURE } }
pub(crate) static ERASED_KINDS: Schema = Schema { name: "ErasedKinds", doc: doc!("The map's value under (\"erased kinds\", empty)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "kinds", doc: doc!("The newest erasure of each kind that has an erasure, sorted by the number of the kind. The newest erasure covers everything that earlier erasures of that kind covered. Since edition 7."), label: NO_LABEL, kind: Kind::Message(&ERASED_KIND), repeated: true, ascending: false, since: 7, choice: false, holds: None },
] };
impl Described for crate::v1::ErasedKinds { fn schema() -> &'static Schema { &ERASED_KINDS } }
pub(crate) static ERASED_KIND: Schema = Schema { name: "ErasedKind", doc: doc!("An erasure of the bodies of one kind."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "kind", doc: doc!("As in the BodyErasure. Since edition 7."), label: NO_LABEL, kind: Kind::Enum(&ENTRY_KIND), repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 2, name: "through_height", doc: doc!("As in the BodyErasure. Since edition 7."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 3, name: "tree_size", doc: doc!("Size of the log after that block. Since edition 7."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 7, choice: false, holds: None },
    Field { tag: 4, name: "leaf_index", doc: doc!("Leaf index of the BodyErasure. Since edition 7."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 7, choice: false, holds: None },
] };
impl Described for crate::v1::ErasedKind { fn schema() -> &'static Schema { &ERASED_KIND } }
pub(crate) static ERASED_STATE: Schema = Schema { name: "ErasedState", doc: doc!("The map's value under (\"erased\", entry id)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_index", doc: doc!("Leaf index of the BodyErasure."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ErasedState { fn schema() -> &'static Schema { &ERASED_STATE } }
pub(crate) static EVIDENCE: Schema = Schema { name: "Evidence", doc: doc!("Records that a document or a recording exists. Any author can submit it. The entry's subject is the hash."), label: label!("Record of a document", "文件存证", "证明这份文件在记录时已经存在。账本上只有它的指纹。"), fields: &[
    Field { tag: 1, name: "hash", doc: doc!("32 bytes: plain BLAKE3 of the whole document, as b3sum and `cairn evidence show --file` print it."), label: label!("Document", "文件", "选择文件，账本只记它的指纹。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "media_type", doc: doc!("The media type, such as \"application/pdf\"."), label: label!("File type", "文件类型", "例如 PDF 文件是 application/pdf。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "title", doc: doc!("The document's title."), label: label!("Title", "名称", "文件的名称。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "custodian", doc: doc!("Who keeps the document."), label: label!("Who keeps the document", "保管单位", "文件由谁保管。账本不保存文件本身。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Evidence { fn schema() -> &'static Schema { &EVIDENCE } }
pub(crate) static EVIDENCE_STATE: Schema = Schema { name: "EvidenceState", doc: doc!("The map's value under (\"evidence\", hash)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_index", doc: doc!("Leaf index of the Evidence."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "timestamp_ms", doc: doc!("Timestamp of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "author", doc: doc!("32 bytes: id of the author that submitted the entry."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::EvidenceState { fn schema() -> &'static Schema { &EVIDENCE_STATE } }
pub(crate) static NAMED_VALUE: Schema = Schema { name: "NamedValue", doc: doc!("Writes the next version of a name in the author's register, which is a key-value store. Any author can submit it. cairn kv put fills in all fields from a name and a value."), label: label!("Value under a name", "登记事项", "在本单位的登记簿中，记下某个名称的最新内容。以前的版本仍然保留。"), fields: &[
    Field { tag: 1, name: "name_hash", doc: doc!("32 bytes: hash of the author's id and the name. The hash is public, and anyone who guesses the name can compute it. `cairn entry draft` fills in this field. Since edition 8."), label: label!("Hash of author and name", "单位和名称的指纹", "由单位编号和名称算出，是公开的。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 2, name: "name", doc: doc!("The name, of 1 to 200 bytes. Since edition 8."), label: label!("Name", "名称", "名称可能被猜到，请勿写入个人信息。"), kind: Kind::String, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 3, name: "version", doc: doc!("1 for a new name. Otherwise, the name's latest version + 1. Since edition 8."), label: label!("Version", "版本", "新名称是 1，以后每次加 1。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 4, name: "value", doc: doc!("The value, of 1 to 65,536 bytes. Since edition 8."), label: label!("Value", "内容", "这个名称的最新内容。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 5, name: "salt", doc: doc!("32 bytes that nobody else can guess. Present if and only if the body is restricted. Since edition 8."), label: label!("Salt", "随机数", "使别人无法猜出不公开的内容。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 6, name: "padding", doc: doc!("Zeros, so that the length of a restricted body does not reveal which value it contains. Since edition 8."), label: label!("Padding", "填充", "使别人无法从长度看出不公开的内容。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 7, name: "reason", doc: doc!("Why the name is deleted, in at most 1,000 bytes. Only a deletion in a transaction can have a reason, and a deletion has no value. Since edition 11."), label: label!("Reason for the deletion", "撤销理由", "只有撤销一个名称时才可以填写。"), kind: Kind::String, repeated: false, ascending: false, since: 11, choice: false, holds: None },
] };
impl Described for crate::v1::NamedValue { fn schema() -> &'static Schema { &NAMED_VALUE } }
pub(crate) static KV_STATE: Schema = Schema { name: "KvState", doc: doc!("The map's value under (\"kv\", name hash) for the latest version, and under (\"kv\", name hash ‖ version) for an earlier version."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "version", doc: doc!("The number of the version, from 1. Since edition 8."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 2, name: "entry_id", doc: doc!("32 bytes: id of the entry that wrote the version. Since edition 8."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 3, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log. Since edition 8."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 4, name: "timestamp_ms", doc: doc!("Timestamp of the entry's block. Since edition 8."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 5, name: "commitment", doc: doc!("32 bytes: plain BLAKE3 of the version's NamedValue. Since edition 8."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 6, name: "previous", doc: doc!("32 bytes: hash of the state of the previous version. Absent in version 1. Since edition 8."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 8, choice: false, holds: None },
    Field { tag: 7, name: "position", doc: doc!("The position of the write in the transaction, from 0. Since edition 10."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 8, name: "count", doc: doc!("The number of writes in the transaction. 0 if the entry is a NAMED_VALUE. Since edition 10."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 9, name: "restricted", doc: doc!("Whether the value is restricted. Set only for a write in a transaction. Since edition 10."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 10, name: "approved_by", doc: doc!("32 bytes, or absent: the key with which the author's approver co-signed the entry. Since edition 10."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 11, name: "deleted", doc: doc!("Whether this version deletes the name. Since edition 11."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 12, name: "name_number", doc: doc!("The position of the name among those that the author has created from edition 11 on, from 1. Absent if the name is older. Since edition 11."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 11, choice: false, holds: None },
] };
impl Described for crate::v1::KvState { fn schema() -> &'static Schema { &KV_STATE } }
pub(crate) static TRANSACTION: Schema = Schema { name: "Transaction", doc: doc!("Writes several names of one author atomically. This body is public. The values are stored separately, in SignedEntry.values, so that each value can be proven, withheld and erased individually."), label: label!("Register transaction", "登记事务", "在本单位的登记簿中，同时写入一个或多个名称的最新内容。要么全部生效，要么都不生效。"), fields: &[
    Field { tag: 1, name: "root", doc: doc!("32 bytes: the root of the Merkle tree of the writes. Since edition 10."), label: label!("Hash of all writes", "全部写入项的指纹", "由全部写入项算出，是公开的。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 2, name: "writes", doc: doc!("1 to 1,000 writes, sorted by name hash. Since edition 10."), label: label!("Writes", "写入项", "每个名称一项，一次最多 1,000 项。"), kind: Kind::Message(&WRITE), repeated: true, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 3, name: "conditions", doc: doc!("The versions that other names must have, sorted by name hash. A transaction has at most 1,000 writes and conditions in all. Since edition 11."), label: label!("Conditions", "前提条件", "其他名称必须仍是这些版本，否则整个事务都不生效。"), kind: Kind::Message(&CONDITION), repeated: true, ascending: false, since: 11, choice: false, holds: None },
] };
impl Described for crate::v1::Transaction { fn schema() -> &'static Schema { &TRANSACTION } }
pub(crate) static CONDITION: Schema = Schema { name: "Condition", doc: doc!("Requires the version of a name that the transaction does not write."), label: label!("Condition", "前提条件", "登记事务要求另一个名称仍是某个版本。"), fields: &[
    Field { tag: 1, name: "name_hash", doc: doc!("32 bytes: as in NamedValue. Since edition 11."), label: label!("Hash of author and name", "单位和名称的指纹", "由单位编号和名称算出，是公开的。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 2, name: "version", doc: doc!("The name's latest version, or 0 if the name must never have been written. Since edition 11."), label: label!("Version", "版本", "这个名称的最新版本。0 表示从未登记过。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 11, choice: false, holds: None },
] };
impl Described for crate::v1::Condition { fn schema() -> &'static Schema { &CONDITION } }
pub(crate) static WRITE: Schema = Schema { name: "Write", doc: doc!("One write of a transaction."), label: label!("Write", "写入项", "登记事务中对一个名称的写入。"), fields: &[
    Field { tag: 1, name: "name_hash", doc: doc!("32 bytes: as in NamedValue. Since edition 10."), label: label!("Hash of author and name", "单位和名称的指纹", "由单位编号和名称算出，是公开的。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 2, name: "version", doc: doc!("1 for a new name. Otherwise, the name's latest version + 1. Since edition 10."), label: label!("Version", "版本", "新名称是 1，以后每次加 1。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 3, name: "commitment", doc: doc!("32 bytes: plain BLAKE3 of the NamedValue. Since edition 10."), label: label!("Hash of the value", "内容的指纹", "由名称、版本和内容算出，是公开的。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 4, name: "restricted", doc: doc!("Whether the value is restricted, and can be erased. Since edition 10."), label: label!("Restricted", "不公开", "不公开的内容以后可以清除，公开的内容永远不能清除。"), kind: Kind::Bool, repeated: false, ascending: false, since: 10, choice: false, holds: None },
    Field { tag: 5, name: "deleted", doc: doc!("Whether the write deletes the name. Since edition 11."), label: label!("Deletion", "撤销", "撤销这个名称。以前的版本仍然保留。"), kind: Kind::Bool, repeated: false, ascending: false, since: 11, choice: false, holds: None },
] };
impl Described for crate::v1::Write { fn schema() -> &'static Schema { &WRITE } }
pub(crate) static MEMBER: Schema = Schema { name: "Member", doc: doc!("An institution that runs one node and cosigns headers."), label: label!("Member", "成员机构", "运行一个节点，并参与认证账本的机构。"), fields: &[
    Field { tag: 1, name: "raft_id", doc: doc!("The node's number, from 1. Numbers are never reused: a replacement node gets a new number."), label: label!("Member number", "成员编号", "节点的编号，用过的不再使用。变更成员机构时，新加入的填 0，由账本编号。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "institution", doc: doc!("The institution's name. The safety check of a quorum policy counts members with the same name as one institution."), label: label!("Institution", "机构名称", "检查签名规则是否安全时，名称相同的成员算作同一家机构。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "role", doc: doc!("The member's role. A quorum policy requires cosignatures from several roles."), label: label!("Role", "角色", "签名规则要求几种不同角色的成员机构签名。"), kind: Kind::Enum(&ROLE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "cosign_key", doc: doc!("32 bytes, Ed25519: the key that cosigns headers."), label: label!("Cosigning key", "认证密钥", "节点用它认证账本。请按该机构的名片填写。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "peer_id", doc: doc!("The node's libp2p peer id, as multihash bytes."), label: label!("Peer id of the node", "节点标识", "其他节点凭它识别这个节点。请按该机构的名片填写。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "seed_key", doc: doc!("96 bytes, BLS12-381 G2 compressed: the key that signs contributions to lottery seeds. Without this key, the institution cannot contribute."), label: label!("Key for contributions", "参与摇号的密钥", "机构用它为摇号提供随机数。不填表示不参与任何摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "seed_key_proof", doc: doc!("48 bytes, BLS12-381 G1 compressed: proof of possession of seed_key."), label: label!("Proof of the key for contributions", "参与摇号的密钥的证明", "证明该机构确实持有这个密钥。请按该机构的名片填写。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "office_key", doc: doc!("32 bytes: governance key. This is the id of an author with the institution's name. That author signs changes of members, authors and rules, and the voiding of lotteries. A new key registers a new author. Without this key, the member signs none of these entries."), label: label!("Governance key", "机构签名密钥", "机构用它签署成员变更、单位登记、规则升级和摇号作废。不填表示不参与签署。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "address", doc: doc!("The address on which the node listens for other members, as \"host:port\". If absent, the other operators configure the address."), label: label!("Address of the node", "节点地址", "其他成员机构的节点用它连接，包括主机名和端口。不填则由其他机构的运维人员自行设置。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Member { fn schema() -> &'static Schema { &MEMBER } }
pub(crate) static QUORUM_POLICY: Schema = Schema { name: "QuorumPolicy", doc: doc!("Which cosignatures certify a checkpoint."), label: label!("Quorum policy", "签名规则", "规定哪些成员机构签名后，账本才算得到认证。"), fields: &[
    Field { tag: 1, name: "threshold", doc: doc!("The minimum number of members that must cosign."), label: label!("Least number of members", "最少成员数", "至少要有多少个成员签名。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "min_roles", doc: doc!("The minimum number of different roles among these members."), label: label!("Least number of roles", "最少角色数", "签名的成员至少要有几种不同的角色。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "detect_only", doc: doc!("Set if one institution alone could get two conflicting checkpoints certified. Verifiers then print a warning."), label: label!("One institution could break it", "一家机构就能破坏", "如果一家机构就能使两份互相矛盾的账本得到认证，必须选“是”。核对账本的人会看到警告。"), kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::QuorumPolicy { fn schema() -> &'static Schema { &QUORUM_POLICY } }
pub(crate) static MEMBER_SET: Schema = Schema { name: "MemberSet", doc: doc!("The members of one epoch."), label: label!("Members of one epoch", "一届成员机构", "同一届的全部成员机构，以及它们的签名规则。"), fields: &[
    Field { tag: 1, name: "epoch", doc: doc!("0 in the genesis. Each change of members begins the next epoch."), label: label!("Epoch", "成员届次", "每次变更成员机构后加 1。请填现在的届次加 1。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "members", doc: doc!("Ascending by raft_id."), label: label!("Members", "成员机构", "按成员编号从小到大排列，新加入的放在最后。"), kind: Kind::Message(&MEMBER), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "policy", doc: doc!("The quorum policy by which these members certify."), label: label!("Quorum policy", "签名规则", "这一届成员机构按这项规则认证账本。"), kind: Kind::Message(&QUORUM_POLICY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MemberSet { fn schema() -> &'static Schema { &MEMBER_SET } }
pub(crate) static MEMBERSHIP_CHANGE: Schema = Schema { name: "MembershipChange", doc: doc!("Replaces the members. Signed with the governance keys of members who satisfy the current quorum policy."), label: label!("Change of members", "成员变更", "用新一届成员机构取代现任的，须由现任成员机构按签名规则签名。"), fields: &[
    Field { tag: 1, name: "next_members", doc: doc!("The complete next set, with the current epoch + 1. New members have raft_id 0 and come last. To activate a prepared change, pass the prepared set with the numbers that it assigned to the new members. One member's governance key is then enough."), label: label!("Next members", "新一届成员机构", "请填写全部成员机构，包括没有变化的。"), kind: Kind::Message(&MEMBER_SET), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MembershipChange { fn schema() -> &'static Schema { &MEMBERSHIP_CHANGE } }
pub(crate) static MEMBERSHIP_PREPARATION: Schema = Schema { name: "MembershipPreparation", doc: doc!("Prepares a change of members: the new nodes are assigned numbers and copy the ledger, but neither vote nor cosign. Needs the same signatures as a change of members. A preparation replaces any earlier preparation."), label: label!("Preparation of a change of members", "成员变更准备", "新节点先取得编号并同步账本，但还不参与认证。须像成员变更一样签名。"), fields: &[
    Field { tag: 1, name: "next_members", doc: doc!("The complete next set, as in a change of members. To withdraw a preparation, pass the prepared set."), label: label!("Next members", "新一届成员机构", "请填写全部成员机构，包括没有变化的。撤回时，请填写已准备的名单。"), kind: Kind::Message(&MEMBER_SET), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "withdraw", doc: doc!("Withdraws the prepared change. The governance key of one member that signed the preparation is enough."), label: label!("Withdraw", "撤回", "撤回已准备的变更。签署过它的任何一家成员机构都可以撤回。"), kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MembershipPreparation { fn schema() -> &'static Schema { &MEMBERSHIP_PREPARATION } }
pub(crate) static PREPARED_MEMBERS: Schema = Schema { name: "PreparedMembers", doc: doc!("The map's value under (\"prepared\", no key): the change of members that was prepared last."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "next_members", doc: doc!("The next set, with the numbers of the new members. The set is valid while its epoch is the current epoch + 1. Absent if the preparation was withdrawn."), label: NO_LABEL, kind: Kind::Message(&MEMBER_SET), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "signed_by", doc: doc!("The raft_ids of the members that signed the preparation or the withdrawal, ascending."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: true, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::PreparedMembers { fn schema() -> &'static Schema { &PREPARED_MEMBERS } }
pub(crate) static MEMBERSHIP_RESTART: Schema = Schema { name: "MembershipRestart", doc: doc!("A disaster recovery of a ledger whose members can no longer certify. New members continue from the newest surviving certified block, which is called the base. Needs the same signatures as a change of members."), label: label!("Disaster recovery", "灾难恢复", "现任成员机构已无法认证账本时，由新成员从最后一个得到认证的区块继续，须由现任成员机构按签名规则签名。它不能作为记录提交，新成员从备份启动时才会执行。"), fields: &[
    Field { tag: 1, name: "base_hash", doc: doc!("32 bytes: header hash of the base."), label: label!("Fingerprint of the last certified block", "最后认证区块的指纹", "账本从这个区块继续，之后的内容作废。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_members", doc: doc!("The complete next set, with the current epoch + 1. Every member has a new raft_id and a new cosign_key."), label: label!("Next members", "新一届成员机构", "请填写全部成员机构，每家都要有新的成员编号和新的认证密钥。"), kind: Kind::Message(&MEMBER_SET), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "restarted_at_ms", doc: doc!("Milliseconds since 1970: timestamp of the block after the base."), label: label!("Time of the disaster recovery", "灾难恢复的时间", "灾难恢复后第一个区块的时间。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "base_height", doc: doc!("Height of the base."), label: label!("Number of the last certified block", "最后认证区块的编号", "必须与上面指纹所指的区块一致。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "base_timestamp_ms", doc: doc!("Timestamp of the base."), label: label!("Time of the last certified block", "最后认证区块的时间", "必须与上面指纹所指的区块一致。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MembershipRestart { fn schema() -> &'static Schema { &MEMBERSHIP_RESTART } }
pub(crate) static MEMBERSHIP_STATE: Schema = Schema { name: "MembershipState", doc: doc!("The map's value under (\"members\", no key): the current epoch."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "epoch", doc: doc!("Epoch of the set that cosigns the next block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_raft_id", doc: doc!("The number that the next new member gets."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "changed_at_height", doc: doc!("Height of the block with the newest change of members. 0: there was none."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "pending", doc: doc!("Whether the chain still lacks that block's certificate. Until the chain carries the certificate, no block is a checkpoint."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MembershipState { fn schema() -> &'static Schema { &MEMBERSHIP_STATE } }
pub(crate) static MAP_PROOF: Schema = Schema { name: "MapProof", doc: doc!("Proves the value of a key in the map, or that the key has no value."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "sibling_bitmap", doc: doc!("Bit i, most significant first: whether the sibling at depth i is not empty."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "depth", doc: doc!("Number of tree nodes above the end of the key's path."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "siblings", doc: doc!("32 bytes each: the siblings that are not empty, from the root down."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "value", doc: doc!("The key's value. Absent in a proof of absence."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "other_key", doc: doc!("32 bytes: the other key whose leaf is at the end of the key's path. Absent if no leaf is there."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "other_value_hash", doc: doc!("32 bytes: value hash of other_key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MapProof { fn schema() -> &'static Schema { &MAP_PROOF } }
pub(crate) static EPOCH_CHANGE: Schema = Schema { name: "EpochChange", doc: doc!("Proves the member set of the next epoch to a verifier that knows the current set."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("The last block of the epoch, certified by the set of that epoch."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_members", doc: doc!("The next set. The header's next_members_hash is the hash of this set. After a disaster recovery, `restart` contains the set instead."), label: NO_LABEL, kind: Kind::Message(&MEMBER_SET), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "restart", doc: doc!("A signed MembershipRestart, if a disaster recovery ended the epoch. Otherwise absent."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "offices", doc: doc!("Present only with a disaster recovery. For each signature on the recovery, in the same order, the proof of the key's AuthorKey in the map, against the checkpoint."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::EpochChange { fn schema() -> &'static Schema { &EPOCH_CHANGE } }
pub(crate) static RULES_CHANGE: Schema = Schema { name: "RulesChange", doc: doc!("Upgrades the ledger to the next edition (protocol version), starting at a specified height. Needs the same signatures as a change of members."), label: label!("Change of the rules", "升级规则", "从某个区块起使用新版本的账本规则，须由现任成员机构按签名规则签名。"), fields: &[
    Field { tag: 1, name: "rules_version", doc: doc!("The current edition + 1."), label: label!("New edition", "新的规则版本", "请填现在的版本加 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "from_height", doc: doc!("Height of the first block of the new edition. It must be above the height of this entry's block."), label: label!("First block with these rules", "从哪个区块起生效", "必须是以后的区块。在此之前，各节点都要装好支持新规则的程序。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RulesChange { fn schema() -> &'static Schema { &RULES_CHANGE } }
pub(crate) static AUTHOR: Schema = Schema { name: "Author", doc: doc!("An author: a party that is registered to submit and approve entries. An author's id is the author's first key. This message is the body of an AuthorRegister entry, and the map's value under (\"author\", id)."), label: label!("Registration of an author", "登记新单位", "登记后，该单位可以提交和批准记录。须由现任成员机构按签名规则签名。"), fields: &[
    Field { tag: 1, name: "public_key", doc: doc!("32 bytes, Ed25519: the key that the author signs with. Absent in the map if the key was revoked."), label: label!("Public key", "公钥", "该单位签名密钥的公钥，由该单位提供。每家单位要用自己的密钥。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "name", doc: doc!("The author's name."), label: label!("Name", "名称", "该单位的名称，所有人都能看到。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "role", doc: doc!("The author's role."), label: label!("Role", "角色", "角色决定该单位可以提交和批准哪些记录。"), kind: Kind::Enum(&ROLE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "seed_key", doc: doc!("96 bytes, BLS12-381 G2 compressed: the key that signs contributions to lottery seeds. Without this key, the institution cannot contribute."), label: label!("Key for contributions", "参与摇号的密钥", "该单位用它为摇号提供随机数。不填表示不参与任何摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "seed_key_proof", doc: doc!("48 bytes, BLS12-381 G1 compressed: proof of possession of seed_key."), label: label!("Proof of the key for contributions", "参与摇号的密钥的证明", "证明该单位确实持有这个密钥，由该单位提供。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "approver", doc: doc!("32 bytes, or absent: the id of another author, who must co-sign each write to this author's register. The approver can never be changed. Since edition 10."), label: label!("Approver of register writes", "登记事项的批准单位", "该单位写入登记簿的每一项内容，都须由这家单位批准。登记后不能更改。不填表示无须批准。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 10, choice: false, holds: None },
] };
impl Described for crate::v1::Author { fn schema() -> &'static Schema { &AUTHOR } }
pub(crate) static AUTHOR_REKEY: Schema = Schema { name: "AuthorRekey", doc: doc!("Rotates an author's key: the new key replaces the previous key. Needs the same signatures as a change of members."), label: label!("New key of an author", "更换单位密钥", "给一家单位换上新的签名密钥，原来的随即失效。须由现任成员机构按签名规则签名。"), fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: label!("Author", "单位", "要更换密钥的单位。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "public_key", doc: doc!("32 bytes, Ed25519: the new key, which nobody has used before."), label: label!("New public key", "新公钥", "新签名密钥的公钥，由该单位提供。这个密钥必须从未有人用过。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorRekey { fn schema() -> &'static Schema { &AUTHOR_REKEY } }
pub(crate) static AUTHOR_REVOKE: Schema = Schema { name: "AuthorRevoke", doc: doc!("Revokes an author's key. The author can sign again after an AuthorRekey. Needs the same signatures as a change of members."), label: label!("Revocation of an author's key", "撤销单位密钥", "该单位不能再签名，直到换上新的密钥。须由现任成员机构按签名规则签名。"), fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: label!("Author", "单位", "要撤销密钥的单位。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorRevoke { fn schema() -> &'static Schema { &AUTHOR_REVOKE } }
pub(crate) static AUTHOR_KEY: Schema = Schema { name: "AuthorKey", doc: doc!("The map's value under (\"author key\", public key), for each key that an author ever had."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "ended", doc: doc!("Whether the key was replaced or revoked."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorKey { fn schema() -> &'static Schema { &AUTHOR_KEY } }
pub(crate) static BEACON_CHAIN: Schema = Schema { name: "BeaconChain", doc: doc!("A randomness beacon for lotteries: a chain in drand's format with signatures in G1. A lottery identifies the beacon by the chain hash, which covers all fields except `private`."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "public_key", doc: doc!("96 bytes, BLS12-381 G2 compressed."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "genesis_time_s", doc: doc!("Seconds since 1970: time of round 1."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "period_s", doc: doc!("Seconds between two rounds."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "group_hash", doc: doc!("32 bytes: hash of the group that started the chain. Absent if there is none."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "id", doc: doc!("The beacon's name in drand, such as \"quicknet\"."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "private", doc: doc!("Set if this is not a public beacon known to the rules. Whoever holds the beacon's key can compute every beacon round in advance."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BeaconChain { fn schema() -> &'static Schema { &BEACON_CHAIN } }
pub(crate) static LIMITS: Schema = Schema { name: "Limits", doc: doc!("Limits that every node applies to proposals and blocks."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "max_entry_bytes", doc: doc!("The maximum size of an entry, as an encoded SignedEntry."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "max_block_entries", doc: doc!("The maximum number of entries in one block."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "max_block_bytes", doc: doc!("The maximum total size of the entries in one block, in bytes."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "max_entry_lifetime_ms", doc: doc!("How far not_after_ms may be ahead of the block's timestamp."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "checkpoint_every_blocks", doc: doc!("A block is a checkpoint if this many blocks have passed since the last checkpoint."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "checkpoint_every_ms", doc: doc!("A block is a checkpoint if this many milliseconds of block time have passed since the last checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Limits { fn schema() -> &'static Schema { &LIMITS } }
pub(crate) static GENESIS: Schema = Schema { name: "Genesis", doc: doc!("The ledger's initial configuration. The chain id is the hash of the genesis."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "name", doc: doc!("The ledger's name."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "created_at_ms", doc: doc!("Milliseconds since 1970: timestamp of block 0."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "rules_version", doc: doc!("The edition (protocol version) of the first blocks. A node that does not support this edition does not start."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "members", doc: doc!("The members of epoch 0."), label: NO_LABEL, kind: Kind::Message(&MEMBER_SET), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "limits", doc: doc!("Limits of entries and blocks."), label: NO_LABEL, kind: Kind::Message(&LIMITS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "authors", doc: doc!("Ascending by public_key."), label: NO_LABEL, kind: Kind::Message(&AUTHOR), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "mandates", doc: doc!("Ascending by (authority, region)."), label: NO_LABEL, kind: Kind::Message(&MANDATE), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "mandate_policy", doc: doc!("Who may later change mandates and the rules of regions. If absent, nobody may."), label: NO_LABEL, kind: Kind::Message(&MANDATE_POLICY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "beacons", doc: doc!("Ascending by public_key. Lotteries can use these beacons only."), label: NO_LABEL, kind: Kind::Message(&BEACON_CHAIN), repeated: true, ascending: true, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Genesis { fn schema() -> &'static Schema { &GENESIS } }
pub(crate) static PROPOSAL: Schema = Schema { name: "Proposal", doc: doc!("What Raft replicates: the leader's proposal for one block."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "timestamp_ms", doc: doc!("Milliseconds since 1970, by the leader's clock."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("Whether the leader requests a checkpoint."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "certificate", doc: doc!("The newest certificate that the leader has, if the chain does not carry it yet."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "entries", doc: doc!("The entries to record, in order."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "built_on", doc: doc!("The previous proposal in the leader's log. Absent if there is none. Not kept in blocks."), label: NO_LABEL, kind: Kind::Message(&BUILT_ON), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "restart", doc: doc!("A signed MembershipRestart. Present only in the block that a disaster recovery creates. Nodes ignore this field in a leader's proposal."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Proposal { fn schema() -> &'static Schema { &PROPOSAL } }
pub(crate) static BUILT_ON: Schema = Schema { name: "BuiltOn", doc: doc!("Identifies a proposal in Raft's log. Each follower compares this reference with the local log, to detect a leader that sends different logs to different followers."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "log_index", doc: doc!("Index in Raft's log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "hash", doc: doc!("32 bytes: plain BLAKE3 of the proposal's bytes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BuiltOn { fn schema() -> &'static Schema { &BUILT_ON } }
pub(crate) static OUTCOME: Schema = Schema { name: "Outcome", doc: doc!("The result of applying one entry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry_id", doc: doc!("32 bytes: the entry id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "rejected", doc: doc!("Why the entry was rejected. Absent if the entry was accepted."), label: NO_LABEL, kind: Kind::Enum(&REJECT_REASON), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log. For a rejected entry it is 0, and JSON omits it."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Outcome { fn schema() -> &'static Schema { &OUTCOME } }
pub(crate) static AUTHOR_HOUR: Schema = Schema { name: "AuthorHour", doc: doc!("The map's value under (\"allowance\", author's id): what counts against the author's hourly quotas."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "hour", doc: doc!("The hour of block time, counted from 1970."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "recorded", doc: doc!("Bytes of the author's recorded entries in this hour, plus 256 and a processing weight for each entry."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "rejected", doc: doc!("The part of `recorded` that rejected entries make up."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorHour { fn schema() -> &'static Schema { &AUTHOR_HOUR } }
pub(crate) static AUTHOR_LOG_PAGE: Schema = Schema { name: "AuthorLogPage", doc: doc!("One page of an author's log, which lists the accepted entries that the author has signed or approved from edition 11 on. The map has the last page under (\"author log\", id), and each earlier page under (\"author log\", id ‖ page number)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "count", doc: doc!("The number of entries on this page and on all earlier pages. Every page but the last has 64. Since edition 11."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 2, name: "leaf_indexes", doc: doc!("The leaves of this page's entries, in log order. Since edition 11."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 3, name: "kinds", doc: doc!("The kind of each entry. Since edition 11."), label: NO_LABEL, kind: Kind::Enum(&ENTRY_KIND), repeated: true, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 4, name: "entries_hash", doc: doc!("32 bytes: the running hash of this page's entries. Since edition 11."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 5, name: "previous", doc: doc!("32 bytes: the hash of the previous page. Absent on the first page. Since edition 11."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 6, name: "names", doc: doc!("The number of names that the author has created from edition 11 on, including deleted names. Only the last page has the current number. Since edition 11."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 11, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorLogPage { fn schema() -> &'static Schema { &AUTHOR_LOG_PAGE } }
pub(crate) static AUTHOR_LOG_START: Schema = Schema { name: "AuthorLogStart", doc: doc!("The map's value under (\"author log\", no key): where the authors' logs begin. A ledger that was founded in edition 11 or later has no such value, because its logs begin with the genesis."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_index", doc: doc!("The size of the ledger's log before the first block of edition 11. Since edition 11."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 11, choice: false, holds: None },
    Field { tag: 2, name: "timestamp_ms", doc: doc!("The timestamp of that block. Since edition 11."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 11, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorLogStart { fn schema() -> &'static Schema { &AUTHOR_LOG_START } }
pub(crate) static HEADER: Schema = Schema { name: "Header", doc: doc!("The header of a block. Members cosign the hash of the header."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "chain_id", doc: doc!("32 bytes: hash of the genesis."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "epoch", doc: doc!("Epoch of the members who cosign this block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "height", doc: doc!("Number of the block. The genesis block has 0."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "parent_hash", doc: doc!("32 bytes: hash of the previous header. Zeros at height 0."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "timestamp_ms", doc: doc!("Milliseconds since 1970. Never less than in the previous header."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "term", doc: doc!("Raft term in which the block was proposed."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "rules_version", doc: doc!("The edition (protocol version) with which the block was applied."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "tree_size", doc: doc!("Number of leaves in the log after this block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "log_root", doc: doc!("32 bytes: root of the log after this block."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "map_root", doc: doc!("32 bytes: root of the map after this block."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "outcomes_root", doc: doc!("32 bytes: root over the block's outcomes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 12, name: "members_hash", doc: doc!("32 bytes: hash of the MemberSet that cosigns this block."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 13, name: "next_members_hash", doc: doc!("32 bytes: hash of the MemberSet that cosigns the next block."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 14, name: "checkpoint", doc: doc!("Whether members cosign this block."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 15, name: "raft_index", doc: doc!("Index of the proposal in Raft's log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Header { fn schema() -> &'static Schema { &HEADER } }
pub(crate) static COSIGNATURE: Schema = Schema { name: "Cosignature", doc: doc!("A member's signature over a header's hash."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "public_key", doc: doc!("32 bytes: the member's cosign_key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "cosigned_at_ms", doc: doc!("Milliseconds since 1970, by the member's clock."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "signature", doc: doc!("64 bytes, Ed25519."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Cosignature { fn schema() -> &'static Schema { &COSIGNATURE } }
pub(crate) static CHECKPOINT: Schema = Schema { name: "Checkpoint", doc: doc!("A header with cosignatures. The checkpoint is certified if the cosignatures satisfy the quorum policy."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "header", doc: doc!("Canonical bytes of a Header."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&HEADER) },
    Field { tag: 2, name: "cosignatures", doc: doc!("In increasing order of public_key, each key once."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Checkpoint { fn schema() -> &'static Schema { &CHECKPOINT } }
pub(crate) static BLOCK: Schema = Schema { name: "Block", doc: doc!("A block as nodes store and serve it."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "header", doc: doc!("Canonical bytes of a Header."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&HEADER) },
    Field { tag: 2, name: "proposal", doc: doc!("The proposal, with the entries that were recorded."), label: NO_LABEL, kind: Kind::Message(&PROPOSAL), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "outcomes", doc: doc!("One for each recorded entry, in order."), label: NO_LABEL, kind: Kind::Message(&OUTCOME), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Block { fn schema() -> &'static Schema { &BLOCK } }
pub(crate) static STREAM_STATE_REQUEST: Schema = Schema { name: "StreamStateRequest", doc: doc!("The request of StreamState."), label: NO_LABEL, fields: &[
] };
impl Described for crate::v1::StreamStateRequest { fn schema() -> &'static Schema { &STREAM_STATE_REQUEST } }
pub(crate) static STATE_RECORD: Schema = Schema { name: "StateRecord", doc: doc!("One record of the state."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "key", doc: doc!("The record's key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "value", doc: doc!("The record's value."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StateRecord { fn schema() -> &'static Schema { &STATE_RECORD } }
pub(crate) static STREAM_STATE_RESPONSE: Schema = Schema { name: "StreamStateResponse", doc: doc!("One part of the state."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("The checkpoint whose roots match this state. Set only in the first message."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "records", doc: doc!("The next records, sorted by key."), label: NO_LABEL, kind: Kind::Message(&STATE_RECORD), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StreamStateResponse { fn schema() -> &'static Schema { &STREAM_STATE_RESPONSE } }
pub(crate) static COSIGNATURE_NOTICE: Schema = Schema { name: "CosignatureNotice", doc: doc!("A member's cosignature of a checkpoint, sent to all other members."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "height", doc: doc!("Height of the header."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "header_hash", doc: doc!("32 bytes: the hash of the header."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "cosignature", doc: doc!("The sender's cosignature."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "header", doc: doc!("Canonical bytes of the header. If the receiver computed a different header, both headers are evidence."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CosignatureNotice { fn schema() -> &'static Schema { &COSIGNATURE_NOTICE } }
pub(crate) static COSIGNATURE_ANSWER: Schema = Schema { name: "CosignatureAnswer", doc: doc!("The response to a CosignatureNotice."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "mine", doc: doc!("The responding member's notice for the same height. Absent if the member has no such notice."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE_NOTICE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "clock_ms", doc: doc!("Milliseconds since 1970, by the responding member's clock."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "keys", doc: doc!("The number and the cosigning key with which the responding node runs."), label: NO_LABEL, kind: Kind::Message(&KEY_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CosignatureAnswer { fn schema() -> &'static Schema { &COSIGNATURE_ANSWER } }
pub(crate) static KEY_PROOF: Schema = Schema { name: "KeyProof", doc: doc!("Proves that the node at the other end of a connection has a cosigning key, and runs under a number."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "raft_id", doc: doc!("The node's number."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "signature", doc: doc!("64 bytes: the cosigning key's signature over the chain id, raft_id and the node's peer id. docs/spec/formats.md has the tag."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::KeyProof { fn schema() -> &'static Schema { &KEY_PROOF } }
pub(crate) static COSIGNATURES_REQUEST: Schema = Schema { name: "CosignaturesRequest", doc: doc!("Requests all cosignatures of a header that another member has. A member sends this request to each other member when a certificate is overdue."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "height", doc: doc!("Height of the checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "header_hash", doc: doc!("32 bytes: the hash of the header."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CosignaturesRequest { fn schema() -> &'static Schema { &COSIGNATURES_REQUEST } }
pub(crate) static COSIGNATURES_RESPONSE: Schema = Schema { name: "CosignaturesResponse", doc: doc!("The cosignatures that the responding member has, and the members that it can reach."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "cosignatures", doc: doc!("At most one for each member."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "reached", doc: doc!("The raft_ids of the members that the responding member can reach."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CosignaturesResponse { fn schema() -> &'static Schema { &COSIGNATURES_RESPONSE } }
pub(crate) static EPOCHS_REQUEST: Schema = Schema { name: "EpochsRequest", doc: doc!("Requests the changes of members that the sender does not know."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "known_epoch", doc: doc!("The newest epoch that the sender knows."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::EpochsRequest { fn schema() -> &'static Schema { &EPOCHS_REQUEST } }
pub(crate) static EPOCHS_RESPONSE: Schema = Schema { name: "EpochsResponse", doc: doc!("The response to an EpochsRequest."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "epoch_changes", doc: doc!("The changes after known_epoch, in order."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::EpochsResponse { fn schema() -> &'static Schema { &EPOCHS_RESPONSE } }
pub(crate) static ROLLBACK_CHECK_REQUEST: Schema = Schema { name: "RollbackCheckRequest", doc: doc!("Requests what a member knows of the sender's votes and cosignatures. A node sends this request before it votes or signs, because the node's disk may have been restored from an older copy."), label: NO_LABEL, fields: &[
] };
impl Described for crate::v1::RollbackCheckRequest { fn schema() -> &'static Schema { &ROLLBACK_CHECK_REQUEST } }
pub(crate) static ROLLBACK_CHECK_RESPONSE: Schema = Schema { name: "RollbackCheckResponse", doc: doc!("The response to a RollbackCheckRequest."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "cosigned", doc: doc!("The highest cosignature of the requesting member that the responding member has seen. Absent if the responding member has seen none."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE_NOTICE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "term", doc: doc!("The highest Raft term that the responding node knows."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "epoch", doc: doc!("The newest epoch that the responding node knows."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "raft_id", doc: doc!("The number under which the responding node knows the sender's network key."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "recovering", doc: doc!("Whether the responding node is recovering from a lost disk, and has therefore forgotten what it had seen."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "progress", doc: doc!("The progress of the responding node. Absent if that node does not participate yet, or still has voters that are not members."), label: NO_LABEL, kind: Kind::Message(&MEMBER_PROGRESS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "cosigned_at_start", doc: doc!("Like `cosigned`, but as of the time when the responding node started."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE_NOTICE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RollbackCheckResponse { fn schema() -> &'static Schema { &ROLLBACK_CHECK_RESPONSE } }
pub(crate) static MEMBER_PROGRESS: Schema = Schema { name: "MemberProgress", doc: doc!("The point that a node must reach after losing a disk, according to one other member."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "log_term", doc: doc!("The term of the last entry in that member's Raft log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "log_index", doc: doc!("The index of that entry."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "signed_height", doc: doc!("The height in that member's sign guard."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "signed_hash", doc: doc!("32 bytes: the header hash in that member's sign guard. Empty if the member has signed nothing."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MemberProgress { fn schema() -> &'static Schema { &MEMBER_PROGRESS } }
pub(crate) static OBSERVED: Schema = Schema { name: "Observed", doc: doc!("The highest header that each member cosigned. A node stores this message next to the Raft log."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "members", doc: doc!("Ascending by raft_id."), label: NO_LABEL, kind: Kind::Message(&WITNESSED_MEMBER), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "certificate", doc: doc!("The newest certificate, with renewed cosignatures. The state keeps only the original cosignatures."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Observed { fn schema() -> &'static Schema { &OBSERVED } }
pub(crate) static WITNESSED_MEMBER: Schema = Schema { name: "WitnessedMember", doc: doc!("The highest header that one member cosigned."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "raft_id", doc: doc!("The member's raft_id."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "notice", doc: doc!("The member's cosignature."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE_NOTICE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::WitnessedMember { fn schema() -> &'static Schema { &WITNESSED_MEMBER } }
pub(crate) static TREE_HEAD_REQUEST: Schema = Schema { name: "TreeHeadRequest", doc: doc!("Requests a member's signatures over the log's size and root at a certified header, in the formats of C2SP."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "height", doc: doc!("Height of the header."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::TreeHeadRequest { fn schema() -> &'static Schema { &TREE_HEAD_REQUEST } }
pub(crate) static TREE_HEAD_SIGNATURES: Schema = Schema { name: "TreeHeadSignatures", doc: doc!("A member's signatures over the log's size and root, in the formats of C2SP."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "public_key", doc: doc!("32 bytes: the member's cosign_key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "log_signature", doc: doc!("64 bytes: signature over the checkpoint's text, as the log."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "time_s", doc: doc!("Seconds since 1970: when this was the newest certified header."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "cosignature", doc: doc!("64 bytes: signature over time_s and the checkpoint's text, as a cosigner."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::TreeHeadSignatures { fn schema() -> &'static Schema { &TREE_HEAD_SIGNATURES } }
pub(crate) static FORWARD_REQUEST: Schema = Schema { name: "ForwardRequest", doc: doc!("Entries that a node forwards to the leader."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entries", doc: doc!("The entries."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "awaited", doc: doc!("Whether a client is waiting for one of the entries to be certified."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ForwardRequest { fn schema() -> &'static Schema { &FORWARD_REQUEST } }
pub(crate) static FORWARD_RESPONSE: Schema = Schema { name: "ForwardResponse", doc: doc!("The response to a ForwardRequest."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "rejected", doc: doc!("For each entry, in order: empty if it was queued, otherwise the reason."), label: NO_LABEL, kind: Kind::String, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ForwardResponse { fn schema() -> &'static Schema { &FORWARD_RESPONSE } }
pub(crate) static EQUIVOCATION: Schema = Schema { name: "Equivocation", doc: doc!("Proves that a member cosigned two different headers of one height."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "header_a", doc: doc!("Canonical bytes of a Header."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&HEADER) },
    Field { tag: 2, name: "cosignature_a", doc: doc!("The member's cosignature of header_a."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "header_b", doc: doc!("Canonical bytes of another Header with the same height."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&HEADER) },
    Field { tag: 4, name: "cosignature_b", doc: doc!("The member's cosignature of header_b."), label: NO_LABEL, kind: Kind::Message(&COSIGNATURE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Equivocation { fn schema() -> &'static Schema { &EQUIVOCATION } }
pub(crate) static INCLUSION_PROOF: Schema = Schema { name: "InclusionProof", doc: doc!("Proves that a leaf is in a tree (RFC 9162, 2.1.3). The tree's size and root come from a verified checkpoint."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_index", doc: doc!("Index of the leaf, from 0."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "path", doc: doc!("32 bytes each, from the leaf up."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "parent_hash", doc: doc!("32 bytes: LogLeaf.parent_hash of the entry. Only for leaves of the ledger's log."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::InclusionProof { fn schema() -> &'static Schema { &INCLUSION_PROOF } }
pub(crate) static CONSISTENCY_PROOF: Schema = Schema { name: "ConsistencyProof", doc: doc!("Proves that a tree extends a smaller tree (RFC 9162, 2.1.4)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "path", doc: doc!("32 bytes each."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ConsistencyProof { fn schema() -> &'static Schema { &CONSISTENCY_PROOF } }
pub(crate) static RECEIPT: Schema = Schema { name: "Receipt", doc: doc!("Proves offline that an entry is in the ledger's log."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "envelope", doc: doc!("Canonical bytes of the Envelope."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&ENVELOPE) },
    Field { tag: 2, name: "signatures", doc: doc!("The entry's signatures, as in SignedEntry."), label: NO_LABEL, kind: Kind::Message(&SIGNATURE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "inclusion", doc: doc!("The inclusion proof of the entry's leaf, against the checkpoint."), label: NO_LABEL, kind: Kind::Message(&INCLUSION_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "checkpoint", doc: doc!("A certified checkpoint that covers the entry. Nodes return the first such checkpoint, whose time is closest to the time of the entry."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "epoch_changes", doc: doc!("One change for each epoch before the checkpoint's epoch, in order. If the changes do not fit into a response, the node omits the last changes, and the client fetches them with GetEpochChanges."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Receipt { fn schema() -> &'static Schema { &RECEIPT } }
pub(crate) static MAP_RECEIPT: Schema = Schema { name: "MapReceipt", doc: doc!("Proves offline the value of a key in the map, or that the key has no value."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "namespace", doc: doc!("The key's namespace."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "key", doc: doc!("The raw key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "proof", doc: doc!("The proof under the checkpoint's map_root."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "checkpoint", doc: doc!("A certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "epoch_changes", doc: doc!("The changes of members that lead to the checkpoint's epoch, as in Receipt."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MapReceipt { fn schema() -> &'static Schema { &MAP_RECEIPT } }
pub(crate) static CONSISTENCY_RECEIPT: Schema = Schema { name: "ConsistencyReceipt", doc: doc!("Proves offline that the log at one checkpoint extends the log at an earlier checkpoint. If it does not, this message proves a fork or a rollback."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "held", doc: doc!("The certified checkpoint that the caller saved earlier."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("The node's newest certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "path", doc: doc!("32 bytes each: the consistency proof in the node's log, from the tree_size of `held` to the tree_size of `checkpoint`."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "epoch_changes", doc: doc!("The changes of members that lead to the checkpoint's epoch, as in Receipt."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "other_root", doc: doc!("32 bytes: the root of the node's log at the tree_size of held. Present only in a fork, and only if that size is a power of two, because the path then omits this root."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ConsistencyReceipt { fn schema() -> &'static Schema { &CONSISTENCY_RECEIPT } }
pub(crate) static APPLICANT_PROOF: Schema = Schema { name: "ApplicantProof", doc: doc!("Proves offline the result of one row of a lottery. The applicant's secret receipt shows whose row it is."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "serial", doc: doc!("Serial of the row."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "commitment", doc: doc!("32 bytes: the row's commitment."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "tag", doc: doc!("32 bytes: the row's tag."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "tier", doc: doc!("The row's tier."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "weight", doc: doc!("The row's number of tickets."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "roster_inclusion", doc: doc!("The row in the roster, under LotteryState.roster_root."), label: NO_LABEL, kind: Kind::Message(&INCLUSION_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "lottery", doc: doc!("The value of (\"lottery in brief\", lottery id) in the map."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "rank", doc: doc!("The row's rank, from 0, in the last tier that the row entered. Absent before the draw, or if the row was removed."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "ranking_inclusion", doc: doc!("The serial at this rank, under TierResult.ranking_root. Absent in the same cases as the rank."), label: NO_LABEL, kind: Kind::Message(&INCLUSION_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "checkpoint", doc: doc!("A certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 12, name: "epoch_changes", doc: doc!("The changes of members that lead to the checkpoint's epoch, as in Receipt."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 13, name: "place", doc: doc!("The proof of the row's PlaceState in the map, or a proof of absence. Absent in the same cases as the rank."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 14, name: "whole_lottery", doc: doc!("The value of (\"lottery\", lottery id) in the map. Nodes add this proof if the attempt is tainted and the lottery was opened before edition 3, because the brief value of such a lottery does not show the taint. Verifiers accept and check this field in any proof."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 15, name: "removed", doc: doc!("The proof of the row's RemovedRow in the map, or a proof of absence. Present only if corrections have removed rows from the roster."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 16, name: "choice_rank", doc: doc!("The row's rank in the order of choice, from 0."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 17, name: "choice_inclusion", doc: doc!("The serial at this rank. Present only if the row won and the lottery has an order of choice."), label: NO_LABEL, kind: Kind::Message(&INCLUSION_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 18, name: "uncertified", doc: doc!("The proof of the organiser's UncertifiedDraws in the map, or a proof of absence. Present if and only if the lottery was opened in edition 5 or later. Since edition 5."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 5, choice: false, holds: None },
] };
impl Described for crate::v1::ApplicantProof { fn schema() -> &'static Schema { &APPLICANT_PROOF } }
pub(crate) static KV_PROOF: Schema = Schema { name: "KvProof", doc: doc!("Proves offline the latest version of a name and any number of earlier versions, or that the name has no value."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "name", doc: doc!("The name, which is the key in the author's register."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "author_proof", doc: doc!("The proof of the Author in the map, or a proof of absence, against the checkpoint of the first page."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "latest", doc: doc!("The proof of the latest KvState in the map, or a proof of absence, against the same checkpoint."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "pages", doc: doc!("At least one page. Together, the pages contain consecutive versions, newest first."), label: NO_LABEL, kind: Kind::Message(&KV_PAGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "approver_proof", doc: doc!("The proof of the Author record of the author's approver, against the checkpoint of the first page. Present if and only if the author has an approver."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::KvProof { fn schema() -> &'static Schema { &KV_PROOF } }
pub(crate) static KV_PAGE: Schema = Schema { name: "KvPage", doc: doc!("Consecutive versions of one name."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "versions", doc: doc!("The versions, newest first. Empty only if the name has no value."), label: NO_LABEL, kind: Kind::Message(&KV_VERSION), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "erased_kinds", doc: doc!("The proof of the ErasedKinds in the map, or a proof of absence. Present if and only if the value of a version on this page is missing."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "checkpoint", doc: doc!("The certified checkpoint of this page's proofs."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "epoch_changes", doc: doc!("The changes of members that lead to the checkpoint's epoch, as in Receipt."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::KvPage { fn schema() -> &'static Schema { &KV_PAGE } }
pub(crate) static KV_VERSION: Schema = Schema { name: "KvVersion", doc: doc!("One version of a name."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "state", doc: doc!("The version's state in the map."), label: NO_LABEL, kind: Kind::Message(&KV_STATE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "entry", doc: doc!("The entry that wrote the version. The body of a NAMED_VALUE entry is empty if it is withheld or erased. A transaction has neither body nor values here. In a response of BatchGetValues, a transaction appears only with the first version that it wrote."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "erased", doc: doc!("The proof of the value's ErasedState in the map, or a proof of absence. Present if and only if the value is withheld or erased."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "path", doc: doc!("In a transaction: the inclusion path of the write under the envelope's subject, 32 bytes each."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "value", doc: doc!("Canonical bytes of a NamedValue. Set only for a write in a transaction. Empty if the value is withheld or erased."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&NAMED_VALUE) },
] };
impl Described for crate::v1::KvVersion { fn schema() -> &'static Schema { &KV_VERSION } }
pub(crate) static PAST_PROOF: Schema = Schema { name: "PastProof", doc: doc!("Proves offline which versions a name had in the past, and when each change took effect."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "versions", doc: doc!("Consecutive versions on one page, newest first. If the newest of them is not the latest version of the name, `latest` proves the state of that version under its key as an earlier version."), label: NO_LABEL, kind: Kind::Message(&KV_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "bounds", doc: doc!("One for each version, in the same order."), label: NO_LABEL, kind: Kind::Message(&CHANGE_BOUNDS), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::PastProof { fn schema() -> &'static Schema { &PAST_PROOF } }
pub(crate) static CHANGE_BOUNDS: Schema = Schema { name: "ChangeBounds", doc: doc!("Two certified checkpoints between which a version took effect. The changes of members on the version's page also lead to these checkpoints."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "before", doc: doc!("A checkpoint whose log does not have the version's entry yet, with the latest cosignatures that the node has stored."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "after", doc: doc!("The first certified checkpoint that covers the version's entry, with the earliest cosignatures."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ChangeBounds { fn schema() -> &'static Schema { &CHANGE_BOUNDS } }
pub(crate) static AUTHOR_ENTRIES_PROOF: Schema = Schema { name: "AuthorEntriesProof", doc: doc!("Proves offline that a list has all accepted entries that an author has signed or approved in a period. It covers only the time from edition 11 on."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "from_ms", doc: doc!("The start of the period in ledger time, in milliseconds since 1970. Absent: the start of the author's log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "to_ms", doc: doc!("The end of the period (exclusive). Absent: the checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "author_proof", doc: doc!("The proof of the Author in the map."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "start", doc: doc!("The proof of the AuthorLogStart in the map, or a proof of absence."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "newest", doc: doc!("The proof of the newest of the pages in the map, or the proof that the author has no log."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "pages", doc: doc!("Consecutive pages, newest first."), label: NO_LABEL, kind: Kind::Message(&AUTHOR_ENTRIES_PAGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "checkpoint", doc: doc!("The certified checkpoint of the three proofs."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "epoch_changes", doc: doc!("The changes of members that lead to the checkpoint's epoch, as in Receipt."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorEntriesProof { fn schema() -> &'static Schema { &AUTHOR_ENTRIES_PROOF } }
pub(crate) static AUTHOR_ENTRIES_PAGE: Schema = Schema { name: "AuthorEntriesPage", doc: doc!("A page of an author's log, with the entries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "page", doc: doc!("The page in the map."), label: NO_LABEL, kind: Kind::Message(&AUTHOR_LOG_PAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "entries", doc: doc!("One for each leaf of the page, in the same order."), label: NO_LABEL, kind: Kind::Message(&AUTHOR_ENTRY), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorEntriesPage { fn schema() -> &'static Schema { &AUTHOR_ENTRIES_PAGE } }
pub(crate) static AUTHOR_ENTRY: Schema = Schema { name: "AuthorEntry", doc: doc!("An entry in an author's log, without the body."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "envelope", doc: doc!("Canonical bytes of the Envelope."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&ENVELOPE) },
    Field { tag: 2, name: "signatures", doc: doc!("The entry's signatures, as in SignedEntry."), label: NO_LABEL, kind: Kind::Message(&SIGNATURE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "parent_hash", doc: doc!("32 bytes: LogLeaf.parent_hash of the entry."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "timestamp_ms", doc: doc!("Timestamp of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "is_approval", doc: doc!("Whether the author has only approved the entry."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AuthorEntry { fn schema() -> &'static Schema { &AUTHOR_ENTRY } }
pub(crate) static PROOF_FILE: Schema = Schema { name: "ProofFile", doc: doc!("A proof together with the genesis, so that a verifier needs only the chain id. `cairn proof get` writes this message as text (RFC 7468) with the label CAIRN PROOF."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "genesis", doc: doc!("Canonical bytes of the Genesis."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&GENESIS) },
    Field { tag: 2, name: "receipt", doc: doc!("A proof about an entry. Exactly one of the fields 2, 3, 4, 6, 8, 9 and 10 is present."), label: NO_LABEL, kind: Kind::Message(&RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "map_receipt", doc: doc!("A proof about the map."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "applicant", doc: doc!("A proof about a lottery's row."), label: NO_LABEL, kind: Kind::Message(&APPLICANT_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "body", doc: doc!("The entry's body. Optional, and allowed only with a receipt."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "kv", doc: doc!("A proof about the versions of a name."), label: NO_LABEL, kind: Kind::Message(&KV_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "earlier_states", doc: doc!("All previous states of a health code, newest first. Optional, and allowed only with the map_receipt of that code."), label: NO_LABEL, kind: Kind::Message(&REPLACED_STATE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "consistency", doc: doc!("A proof about two checkpoints."), label: NO_LABEL, kind: Kind::Message(&CONSISTENCY_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "past", doc: doc!("A proof about the past of a name."), label: NO_LABEL, kind: Kind::Message(&PAST_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "author_entries", doc: doc!("A proof about all entries of an author."), label: NO_LABEL, kind: Kind::Message(&AUTHOR_ENTRIES_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "acts", doc: doc!("Consecutive acts of an authority. Optional, and allowed only with the map_receipt of that authority's log."), label: NO_LABEL, kind: Kind::Message(&ACT_RANGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ProofFile { fn schema() -> &'static Schema { &PROOF_FILE } }
pub(crate) static EQUIVOCATION_FILE: Schema = Schema { name: "EquivocationFile", doc: doc!("Evidence of equivocation together with the genesis, so that a verifier needs only the chain id. `cairn audit evidence` writes this message as text (RFC 7468) with the label CAIRN EQUIVOCATIONS."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "genesis", doc: doc!("Canonical bytes of the Genesis."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&GENESIS) },
    Field { tag: 2, name: "equivocations", doc: doc!("At least one."), label: NO_LABEL, kind: Kind::Message(&EQUIVOCATION), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "epoch_changes", doc: doc!("One change for each epoch before the newest epoch among the headers, in order."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::EquivocationFile { fn schema() -> &'static Schema { &EQUIVOCATION_FILE } }
pub(crate) static LOTTERY_FILE: Schema = Schema { name: "LotteryFile", doc: doc!("The public record of a lottery, from which anybody can repeat the draw without a node. `cairn lottery export` writes the line \"cairn-lottery-v1\" and then the canonical bytes."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "genesis", doc: doc!("Canonical bytes of the Genesis."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&GENESIS) },
    Field { tag: 2, name: "lottery", doc: doc!("The LotteryState in the map."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "attempts", doc: doc!("The states of the voided attempts in the map, oldest first."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "pages", doc: doc!("All entries of the lottery except redemptions, in the order of the log."), label: NO_LABEL, kind: Kind::Message(&LOTTERY_PAGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "authors", doc: doc!("The AuthorKey and the Author in the map for each signer, and for each author in the lottery's rules, unless the genesis lists that author. If the lottery was opened before edition 5, the states of the organiser's other uncertified draws may follow."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "uncertified", doc: doc!("The proof of the organiser's UncertifiedDraws in the map, or a proof of absence, against a checkpoint that is not older than the checkpoint of the lottery's state. Present if and only if the lottery was opened in edition 5 or later. Since edition 5."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 5, choice: false, holds: None },
] };
impl Described for crate::v1::LotteryFile { fn schema() -> &'static Schema { &LOTTERY_FILE } }
pub(crate) static LOTTERY_PAGE: Schema = Schema { name: "LotteryPage", doc: doc!("Entries of a lottery with proofs under one checkpoint."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("A certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "epoch_changes", doc: doc!("The changes of members that lead to the checkpoint's epoch, as in Receipt."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "entries", doc: doc!("At least one."), label: NO_LABEL, kind: Kind::Message(&RECORDED_ENTRY), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::LotteryPage { fn schema() -> &'static Schema { &LOTTERY_PAGE } }
pub(crate) static RECORDED_ENTRY: Schema = Schema { name: "RecordedEntry", doc: doc!("An entry, including the body, with an inclusion proof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry", doc: doc!("The entry."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "inclusion", doc: doc!("The inclusion proof of the entry's leaf."), label: NO_LABEL, kind: Kind::Message(&INCLUSION_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RecordedEntry { fn schema() -> &'static Schema { &RECORDED_ENTRY } }
pub(crate) static GET_STATUS_REQUEST: Schema = Schema { name: "GetStatusRequest", doc: doc!("The request of GetStatus."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "code", doc: doc!("32 bytes: the health code."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetStatusRequest { fn schema() -> &'static Schema { &GET_STATUS_REQUEST } }
pub(crate) static GET_STATUS_RESPONSE: Schema = Schema { name: "GetStatusResponse", doc: doc!("The response of GetStatus."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "state", doc: doc!("The stored state of the health code. The stored status may have lapsed or expired. Absent if the code was never issued."), label: NO_LABEL, kind: Kind::Message(&CODE_STATE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "receipt", doc: doc!("The proof of the state, or the proof that the code was never issued."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetStatusResponse { fn schema() -> &'static Schema { &GET_STATUS_RESPONSE } }
pub(crate) static BATCH_GET_STATUS_REQUEST: Schema = Schema { name: "BatchGetStatusRequest", doc: doc!("The request of BatchGetStatus."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "codes", doc: doc!("The health codes. At most 1,000 codes, of 32 bytes each."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetStatusRequest { fn schema() -> &'static Schema { &BATCH_GET_STATUS_REQUEST } }
pub(crate) static BATCH_GET_STATUS_RESPONSE: Schema = Schema { name: "BatchGetStatusResponse", doc: doc!("The response of BatchGetStatus."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proofs", doc: doc!("One proof for each health code, in the order of the request."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("The certified checkpoint against which all the proofs verify."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetStatusResponse { fn schema() -> &'static Schema { &BATCH_GET_STATUS_RESPONSE } }
pub(crate) static GET_HISTORY_REQUEST: Schema = Schema { name: "GetHistoryRequest", doc: doc!("The request of GetHistory."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "code", doc: doc!("32 bytes: the health code."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "from_sequence", doc: doc!("The sequence number of the newest state to return. 0 selects the state before the current state."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "page_size", doc: doc!("The maximum number of states to return, at most 1,000. 0 selects the default of 100."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetHistoryRequest { fn schema() -> &'static Schema { &GET_HISTORY_REQUEST } }
pub(crate) static GET_HISTORY_RESPONSE: Schema = Schema { name: "GetHistoryResponse", doc: doc!("The response of GetHistory."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "receipt", doc: doc!("The proof of the current state, or the proof that the health code was never issued."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "earlier", doc: doc!("Consecutive previous states, newest first."), label: NO_LABEL, kind: Kind::Message(&REPLACED_STATE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "next_from_sequence", doc: doc!("The from_sequence for the next request, or 0 if there are no more states."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetHistoryResponse { fn schema() -> &'static Schema { &GET_HISTORY_RESPONSE } }
pub(crate) static LIST_ORDERS_REQUEST: Schema = Schema { name: "ListOrdersRequest", doc: doc!("The request of ListOrders."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "authority", doc: doc!("32 bytes: the authority's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "from_ms", doc: doc!("The start of the period, in milliseconds since 1970."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "to_ms", doc: doc!("The end of the period (exclusive), in milliseconds since 1970. With 0, the period extends to the newest checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListOrdersRequest { fn schema() -> &'static Schema { &LIST_ORDERS_REQUEST } }
pub(crate) static LIST_ORDERS_RESPONSE: Schema = Schema { name: "ListOrdersResponse", doc: doc!("The response of ListOrders."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "range", doc: doc!("The acts in the period, plus the act before and the act after the period. A response has at most 4,096 acts. If the last act is still within the period, there are more acts: repeat the request with the time of the last act as from_ms."), label: NO_LABEL, kind: Kind::Message(&ACT_RANGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "log", doc: doc!("The proof of the size and root of the authority's log, or the proof that the authority has no log."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListOrdersResponse { fn schema() -> &'static Schema { &LIST_ORDERS_RESPONSE } }
/// `DraftAction`
pub static DRAFT_ACTION: Enum = Enum { prefix: "DRAFT_ACTION_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "SHARE", doc: doc!("The sender shares the draft, with all the signatures that the sender has."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "REFUSE", doc: doc!("The sender refuses to sign the draft."), label: NO_LABEL, since: 1 },
    Value { number: 3, name: "WITHDRAW", doc: doc!("The draft's author withdraws the draft, and nodes refuse it from then on. Existing signatures remain valid."), label: NO_LABEL, since: 1 },
] };
pub(crate) static INBOX_DELEGATION: Schema = Schema { name: "InboxDelegation", doc: doc!("An author's permission for another key to sign inbox messages and queries on the author's behalf. The delegated key cannot sign entries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "inbox_key", doc: doc!("32 bytes, Ed25519: the delegated key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "not_after_ms", doc: doc!("When the permission expires, in milliseconds since 1970."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "signature", doc: doc!("64 bytes, Ed25519: the author's signature."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::InboxDelegation { fn schema() -> &'static Schema { &INBOX_DELEGATION } }
pub(crate) static INBOX_SIGNATURE: Schema = Schema { name: "InboxSignature", doc: doc!("The signature of a message or a query."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "public_key", doc: doc!("32 bytes, Ed25519: the key with which the author signs entries."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "signature", doc: doc!("64 bytes, Ed25519: created with the delegated key, or with public_key if there is no delegation."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "delegation", doc: doc!("The delegation. Absent if the author signed with public_key."), label: NO_LABEL, kind: Kind::Message(&INBOX_DELEGATION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::InboxSignature { fn schema() -> &'static Schema { &INBOX_SIGNATURE } }
pub(crate) static DRAFT_MESSAGE: Schema = Schema { name: "DraftMessage", doc: doc!("A draft, addressed to the authors who have signed it or can sign it."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry", doc: doc!("The draft."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "action", doc: doc!("What the sender does with the draft."), label: NO_LABEL, kind: Kind::Enum(&DRAFT_ACTION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "reason", doc: doc!("Why the sender refuses to sign, at most 2,000 bytes."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::DraftMessage { fn schema() -> &'static Schema { &DRAFT_MESSAGE } }
pub(crate) static TAGS_MESSAGE: Schema = Schema { name: "TagsMessage", doc: doc!("The tags that a lottery's registrar and notary exchange to register people."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes: the lottery's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "inner_tags", doc: doc!("32 bytes for each applicant: the registrar's part."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "tags", doc: doc!("32 bytes for each applicant: the notary's response. Absent in the registrar's message."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::TagsMessage { fn schema() -> &'static Schema { &TAGS_MESSAGE } }
pub(crate) static CARD_MESSAGE: Schema = Schema { name: "CardMessage", doc: doc!("The data that an organiser needs to appoint the sender as the notary or the registrar of a lottery."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "tag_key_commitment", doc: doc!("32 bytes: the commitment to the sender's tag key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CardMessage { fn schema() -> &'static Schema { &CARD_MESSAGE } }
pub(crate) static INBOX_MESSAGE: Schema = Schema { name: "InboxMessage", doc: doc!("An inbox message. Exactly one of the fields 2 to 4 is present. A message replaces the same sender's earlier message on the same subject: the same draft, the tags for the same lottery, or the sender's card."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "sent_ms", doc: doc!("Milliseconds since 1970, by the sender's clock."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "draft", doc: doc!("A draft, a signature or a refusal."), label: NO_LABEL, kind: Kind::Message(&DRAFT_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "tags", doc: doc!("Tags of applicants."), label: NO_LABEL, kind: Kind::Message(&TAGS_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "card", doc: doc!("The sender's card."), label: NO_LABEL, kind: Kind::Message(&CARD_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::InboxMessage { fn schema() -> &'static Schema { &INBOX_MESSAGE } }
pub(crate) static SIGNED_INBOX_MESSAGE: Schema = Schema { name: "SignedInboxMessage", doc: doc!("A signed inbox message. The message's id is the plain BLAKE3 hash of the canonical bytes of this structure."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "message", doc: doc!("Canonical bytes of an InboxMessage."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&INBOX_MESSAGE) },
    Field { tag: 2, name: "signature", doc: doc!("The sender's signature."), label: NO_LABEL, kind: Kind::Message(&INBOX_SIGNATURE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SignedInboxMessage { fn schema() -> &'static Schema { &SIGNED_INBOX_MESSAGE } }
pub(crate) static INBOX_QUERY: Schema = Schema { name: "InboxQuery", doc: doc!("Authenticates the author that sends a request. A query is signed either for one member's node or for all nodes."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "at_ms", doc: doc!("The time of the query, in milliseconds since 1970. It must be within five minutes of the node's clock."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "signature", doc: doc!("The author's signature."), label: NO_LABEL, kind: Kind::Message(&INBOX_SIGNATURE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::InboxQuery { fn schema() -> &'static Schema { &INBOX_QUERY } }
pub(crate) static SEND_MESSAGE_REQUEST: Schema = Schema { name: "SendMessageRequest", doc: doc!("The request of SendMessage."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "message", doc: doc!("The message, at most 2 MiB long."), label: NO_LABEL, kind: Kind::Message(&SIGNED_INBOX_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SendMessageRequest { fn schema() -> &'static Schema { &SEND_MESSAGE_REQUEST } }
pub(crate) static SEND_MESSAGE_RESPONSE: Schema = Schema { name: "SendMessageResponse", doc: doc!("The response of SendMessage."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "copies", doc: doc!("At least this many nodes have the message on disk. The other nodes fetch the message later."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "kept_until_ms", doc: doc!("The time by which the nodes delete the message, in milliseconds since 1970."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SendMessageResponse { fn schema() -> &'static Schema { &SEND_MESSAGE_RESPONSE } }
pub(crate) static LIST_MESSAGES_REQUEST: Schema = Schema { name: "ListMessagesRequest", doc: doc!("The request of ListMessages."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "query", doc: doc!("Authenticates the author that sends the request."), label: NO_LABEL, kind: Kind::Message(&INBOX_QUERY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListMessagesRequest { fn schema() -> &'static Schema { &LIST_MESSAGES_REQUEST } }
pub(crate) static LIST_MESSAGES_RESPONSE: Schema = Schema { name: "ListMessagesResponse", doc: doc!("The response of ListMessages."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "ids", doc: doc!("32 bytes each: the ids of the messages, oldest first."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListMessagesResponse { fn schema() -> &'static Schema { &LIST_MESSAGES_RESPONSE } }
pub(crate) static GET_MESSAGE_REQUEST: Schema = Schema { name: "GetMessageRequest", doc: doc!("The request of GetMessage."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "query", doc: doc!("Authenticates the author that sends the request."), label: NO_LABEL, kind: Kind::Message(&INBOX_QUERY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "id", doc: doc!("32 bytes: the id of the message."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetMessageRequest { fn schema() -> &'static Schema { &GET_MESSAGE_REQUEST } }
pub(crate) static GET_MESSAGE_RESPONSE: Schema = Schema { name: "GetMessageResponse", doc: doc!("The response of GetMessage."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "message", doc: doc!("The message. Absent if the node has no such message, or if the author is not allowed to read it."), label: NO_LABEL, kind: Kind::Message(&SIGNED_INBOX_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetMessageResponse { fn schema() -> &'static Schema { &GET_MESSAGE_RESPONSE } }
pub(crate) static STORED_INBOX_MESSAGE: Schema = Schema { name: "StoredInboxMessage", doc: doc!("A message as nodes store it and copy it to each other."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "message", doc: doc!("The message."), label: NO_LABEL, kind: Kind::Message(&SIGNED_INBOX_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "sender", doc: doc!("32 bytes: the id of the author that sent the message."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "readers", doc: doc!("32 bytes each: the ids of the authors that may read the message."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "reader_roles", doc: doc!("Every author with one of these roles may also read the message."), label: NO_LABEL, kind: Kind::Enum(&ROLE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StoredInboxMessage { fn schema() -> &'static Schema { &STORED_INBOX_MESSAGE } }
pub(crate) static INBOX_EXCHANGE_REQUEST: Schema = Schema { name: "InboxExchangeRequest", doc: doc!("A request from one member's node to another. Exactly one field is present."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "offered", doc: doc!("A message to store."), label: NO_LABEL, kind: Kind::Message(&STORED_INBOX_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "digest", doc: doc!("32 bytes: the plain BLAKE3 hash of the sorted ids of the requesting node's messages. If the receiver has different messages, the receiver responds with all of its ids."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "wanted", doc: doc!("32 bytes: the id of a message to return."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::InboxExchangeRequest { fn schema() -> &'static Schema { &INBOX_EXCHANGE_REQUEST } }
pub(crate) static INBOX_EXCHANGE_RESPONSE: Schema = Schema { name: "InboxExchangeResponse", doc: doc!("The response to an InboxExchangeRequest."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "stored", doc: doc!("Whether the offered message is on disk."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "ids", doc: doc!("32 bytes each: the ids of all messages."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "message", doc: doc!("The requested message. Absent if the node no longer has the message."), label: NO_LABEL, kind: Kind::Message(&STORED_INBOX_MESSAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::InboxExchangeResponse { fn schema() -> &'static Schema { &INBOX_EXCHANGE_RESPONSE } }
/// `WaitFor`
pub static WAIT_FOR: Enum = Enum { prefix: "WAIT_FOR_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("The same as WAIT_FOR_CERTIFIED."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "COMMITTED", doc: doc!("Respond when a majority of the members has the entry's block on disk."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "CERTIFIED", doc: doc!("Respond when a certified checkpoint covers the entry."), label: NO_LABEL, since: 1 },
] };
/// `EntryState`
pub static ENTRY_STATE: Enum = Enum { prefix: "ENTRY_STATE_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not used."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "UNKNOWN", doc: doc!("This node has not seen the entry, or the entry's not_after_ms has passed."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "PENDING", doc: doc!("The entry was submitted to this node, but is not yet in a block that this node has applied."), label: NO_LABEL, since: 1 },
    Value { number: 3, name: "COMMITTED", doc: doc!("The entry was accepted and is in a committed block."), label: NO_LABEL, since: 1 },
    Value { number: 4, name: "CERTIFIED", doc: doc!("A certified checkpoint covers the accepted entry."), label: NO_LABEL, since: 1 },
    Value { number: 5, name: "REJECTED", doc: doc!("A rule rejected the entry. The rejection is final for this entry id."), label: NO_LABEL, since: 1 },
] };
pub(crate) static ENTRY_STATUS: Schema = Schema { name: "EntryStatus", doc: doc!("The state of an entry, and the entry's position in the ledger."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry_id", doc: doc!("32 bytes: the entry id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "state", doc: doc!("How far the entry has progressed."), label: NO_LABEL, kind: Kind::Enum(&ENTRY_STATE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "height", doc: doc!("Height of the entry's block. Set if the entry is committed, certified or rejected."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log. Set if the entry is committed or certified. JSON omits the field for a rejected entry."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "reason", doc: doc!("Why the entry was rejected."), label: NO_LABEL, kind: Kind::Enum(&REJECT_REASON), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "detail", doc: doc!("Details of the rejection, if the reason alone does not explain it. Set only in the response to a submission."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::EntryStatus { fn schema() -> &'static Schema { &ENTRY_STATUS } }
pub(crate) static SUBMIT_ENTRY_REQUEST: Schema = Schema { name: "SubmitEntryRequest", doc: doc!("The request of SubmitEntry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry", doc: doc!("Canonical bytes of a SignedEntry."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&SIGNED_ENTRY) },
    Field { tag: 2, name: "wait_for", doc: doc!("When to respond. By default, the node responds when the entry is certified."), label: NO_LABEL, kind: Kind::Enum(&WAIT_FOR), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SubmitEntryRequest { fn schema() -> &'static Schema { &SUBMIT_ENTRY_REQUEST } }
pub(crate) static SUBMIT_ENTRY_RESPONSE: Schema = Schema { name: "SubmitEntryResponse", doc: doc!("The response of SubmitEntry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "status", doc: doc!("The status of the entry."), label: NO_LABEL, kind: Kind::Message(&ENTRY_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SubmitEntryResponse { fn schema() -> &'static Schema { &SUBMIT_ENTRY_RESPONSE } }
pub(crate) static CHECK_ENTRY_REQUEST: Schema = Schema { name: "CheckEntryRequest", doc: doc!("The request of CheckEntry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry", doc: doc!("Canonical bytes of a SignedEntry."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&SIGNED_ENTRY) },
] };
impl Described for crate::v1::CheckEntryRequest { fn schema() -> &'static Schema { &CHECK_ENTRY_REQUEST } }
pub(crate) static MISSING_APPROVAL: Schema = Schema { name: "MissingApproval", doc: doc!("Approvals that an entry still needs."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "authors", doc: doc!("32 bytes each: the ids of the authors who can approve. If absent, any author with the role can approve."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "role", doc: doc!("The role that the approving authors must have. Unspecified if `authors` identifies them."), label: NO_LABEL, kind: Kind::Enum(&ROLE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "count", doc: doc!("The minimum number of approvals that are still needed."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MissingApproval { fn schema() -> &'static Schema { &MISSING_APPROVAL } }
pub(crate) static CHECK_ENTRY_RESPONSE: Schema = Schema { name: "CheckEntryResponse", doc: doc!("The response of CheckEntry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "reason", doc: doc!("Why the rules would reject the entry. Absent if the node found no problem other than missing approvals. The node checks only what it can check without applying the entry."), label: NO_LABEL, kind: Kind::Enum(&REJECT_REASON), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "detail", doc: doc!("Details of what is wrong with the entry."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "awaited", doc: doc!("The missing approvals, as human-readable text."), label: NO_LABEL, kind: Kind::String, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "missing", doc: doc!("The missing approvals in machine-readable form, in the same order as `awaited`."), label: NO_LABEL, kind: Kind::Message(&MISSING_APPROVAL), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::CheckEntryResponse { fn schema() -> &'static Schema { &CHECK_ENTRY_RESPONSE } }
pub(crate) static SUBMIT_ENTRIES_REQUEST: Schema = Schema { name: "SubmitEntriesRequest", doc: doc!("The request of SubmitEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry", doc: doc!("Canonical bytes of a SignedEntry."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&SIGNED_ENTRY) },
    Field { tag: 2, name: "wait_for", doc: doc!("When to respond. By default, the node responds when the entry is certified. The node uses the value in the first message for the whole stream."), label: NO_LABEL, kind: Kind::Enum(&WAIT_FOR), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SubmitEntriesRequest { fn schema() -> &'static Schema { &SUBMIT_ENTRIES_REQUEST } }
pub(crate) static SUBMIT_ENTRIES_RESPONSE: Schema = Schema { name: "SubmitEntriesResponse", doc: doc!("The response of SubmitEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "status", doc: doc!("The status of the entry."), label: NO_LABEL, kind: Kind::Message(&ENTRY_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SubmitEntriesResponse { fn schema() -> &'static Schema { &SUBMIT_ENTRIES_RESPONSE } }
pub(crate) static GET_ENTRY_STATUS_REQUEST: Schema = Schema { name: "GetEntryStatusRequest", doc: doc!("The request of GetEntryStatus."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry_id", doc: doc!("32 bytes: the entry id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetEntryStatusRequest { fn schema() -> &'static Schema { &GET_ENTRY_STATUS_REQUEST } }
pub(crate) static GET_ENTRY_STATUS_RESPONSE: Schema = Schema { name: "GetEntryStatusResponse", doc: doc!("The response of GetEntryStatus."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "status", doc: doc!("The status of the entry."), label: NO_LABEL, kind: Kind::Message(&ENTRY_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "awaited_cosigners", doc: doc!("The other members from which this node has no cosignature of the entry's block, as human-readable text. Set only while the entry is committed but not certified."), label: NO_LABEL, kind: Kind::String, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetEntryStatusResponse { fn schema() -> &'static Schema { &GET_ENTRY_STATUS_RESPONSE } }
pub(crate) static GET_GENESIS_REQUEST: Schema = Schema { name: "GetGenesisRequest", doc: doc!("The request of GetGenesis."), label: NO_LABEL, fields: &[
] };
impl Described for crate::v1::GetGenesisRequest { fn schema() -> &'static Schema { &GET_GENESIS_REQUEST } }
pub(crate) static GET_GENESIS_RESPONSE: Schema = Schema { name: "GetGenesisResponse", doc: doc!("The response of GetGenesis."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "genesis", doc: doc!("Canonical bytes of a Genesis."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&GENESIS) },
    Field { tag: 2, name: "chain_id", doc: doc!("32 bytes: the hash of the genesis."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetGenesisResponse { fn schema() -> &'static Schema { &GET_GENESIS_RESPONSE } }
pub(crate) static GET_CHECKPOINT_REQUEST: Schema = Schema { name: "GetCheckpointRequest", doc: doc!("The request of GetCheckpoint."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "old_size", doc: doc!("The size of the log at a checkpoint that the caller already has. With 0, the response has no consistency proof."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetCheckpointRequest { fn schema() -> &'static Schema { &GET_CHECKPOINT_REQUEST } }
pub(crate) static GET_CHECKPOINT_RESPONSE: Schema = Schema { name: "GetCheckpointResponse", doc: doc!("The response of GetCheckpoint."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("The newest certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "consistency", doc: doc!("The consistency proof from old_size to the checkpoint's tree_size."), label: NO_LABEL, kind: Kind::Message(&CONSISTENCY_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetCheckpointResponse { fn schema() -> &'static Schema { &GET_CHECKPOINT_RESPONSE } }
pub(crate) static GET_EPOCH_CHANGES_REQUEST: Schema = Schema { name: "GetEpochChangesRequest", doc: doc!("The request of GetEpochChanges."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "known_epoch", doc: doc!("The newest epoch that the caller knows."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetEpochChangesRequest { fn schema() -> &'static Schema { &GET_EPOCH_CHANGES_REQUEST } }
pub(crate) static GET_EPOCH_CHANGES_RESPONSE: Schema = Schema { name: "GetEpochChangesResponse", doc: doc!("The response of GetEpochChanges."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "epoch_changes", doc: doc!("The changes after known_epoch, in order. A response has at most 100 changes, and fewer if they do not fit."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "waiting_epoch", doc: doc!("The epoch of a change that is recorded but not certified yet, or 0 if there is no such change. This field has no proof."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetEpochChangesResponse { fn schema() -> &'static Schema { &GET_EPOCH_CHANGES_RESPONSE } }
pub(crate) static GET_LEADER_STATUS_REQUEST: Schema = Schema { name: "GetLeaderStatusRequest", doc: doc!("The request of GetLeaderStatus."), label: NO_LABEL, fields: &[
] };
impl Described for crate::v1::GetLeaderStatusRequest { fn schema() -> &'static Schema { &GET_LEADER_STATUS_REQUEST } }
pub(crate) static GET_LEADER_STATUS_RESPONSE: Schema = Schema { name: "GetLeaderStatusResponse", doc: doc!("The response of GetLeaderStatus."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "has_leader", doc: doc!("Whether this node is the leader or follows a leader. If false, the node cannot record entries. Absent in the response of a replica."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: true, holds: None },
    Field { tag: 2, name: "uncompared_members", doc: doc!("The numbers of the members whose stored certificates this node is still comparing with its own. Removing such a member can lose the earliest date of an entry. The node lists itself until it has finished with one member."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetLeaderStatusResponse { fn schema() -> &'static Schema { &GET_LEADER_STATUS_RESPONSE } }
pub(crate) static LIST_EQUIVOCATIONS_REQUEST: Schema = Schema { name: "ListEquivocationsRequest", doc: doc!("The request of ListEquivocations."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "page_size", doc: doc!("The maximum number of equivocations to return, at most 100. 0 selects the default of 100."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "page_token", doc: doc!("The next_page_token of the previous response. Leave it empty for the first page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListEquivocationsRequest { fn schema() -> &'static Schema { &LIST_EQUIVOCATIONS_REQUEST } }
pub(crate) static LIST_EQUIVOCATIONS_RESPONSE: Schema = Schema { name: "ListEquivocationsResponse", doc: doc!("The response of ListEquivocations."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "equivocations", doc: doc!("The evidence of equivocation on this page."), label: NO_LABEL, kind: Kind::Message(&EQUIVOCATION), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_page_token", doc: doc!("The page_token for the next request. Empty on the last page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListEquivocationsResponse { fn schema() -> &'static Schema { &LIST_EQUIVOCATIONS_RESPONSE } }
pub(crate) static WATCH_CHECKPOINTS_REQUEST: Schema = Schema { name: "WatchCheckpointsRequest", doc: doc!("The request of WatchCheckpoints."), label: NO_LABEL, fields: &[
] };
impl Described for crate::v1::WatchCheckpointsRequest { fn schema() -> &'static Schema { &WATCH_CHECKPOINTS_REQUEST } }
pub(crate) static WATCH_CHECKPOINTS_RESPONSE: Schema = Schema { name: "WatchCheckpointsResponse", doc: doc!("The response of WatchCheckpoints."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("A certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::WatchCheckpointsResponse { fn schema() -> &'static Schema { &WATCH_CHECKPOINTS_RESPONSE } }
pub(crate) static GET_ENTRY_REQUEST: Schema = Schema { name: "GetEntryRequest", doc: doc!("The request of GetEntry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry_id", doc: doc!("32 bytes: the entry id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: true, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: true, holds: None },
] };
impl Described for crate::v1::GetEntryRequest { fn schema() -> &'static Schema { &GET_ENTRY_REQUEST } }
pub(crate) static ENTRY: Schema = Schema { name: "Entry", doc: doc!("An accepted entry, and the entry's position in the ledger."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry", doc: doc!("The entry. The body is empty if it is withheld or erased."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "height", doc: doc!("Height of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "timestamp_ms", doc: doc!("Timestamp of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "parent_hash", doc: doc!("32 bytes: the hash of the header that precedes the entry's block. The entry's leaf contains this hash."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "author_id", doc: doc!("32 bytes: the author's id, which stays the same when the author's key is rotated. To prove the id, look up the envelope's author in the map's namespace \"author key\"."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "body_erased", doc: doc!("Whether the entry's body is erased. A map proof can confirm this."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "erased_values", doc: doc!("The positions of the erased values, for a transaction whose body is present. A map proof can confirm them."), label: NO_LABEL, kind: Kind::Uint32, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Entry { fn schema() -> &'static Schema { &ENTRY } }
pub(crate) static GET_ENTRY_RESPONSE: Schema = Schema { name: "GetEntryResponse", doc: doc!("The response of GetEntry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry", doc: doc!("The entry."), label: NO_LABEL, kind: Kind::Message(&ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetEntryResponse { fn schema() -> &'static Schema { &GET_ENTRY_RESPONSE } }
pub(crate) static LIST_ENTRIES_REQUEST: Schema = Schema { name: "ListEntriesRequest", doc: doc!("The request of ListEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "page_size", doc: doc!("The maximum number of entries to return, at most 1,000. 0 selects the default of 100."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "page_token", doc: doc!("The next_page_token of the previous response. Leave it empty for the first page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "without_bodies", doc: doc!("Whether to omit the bodies of the entries."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "start_leaf", doc: doc!("The leaf index at which the list starts. Set it only in a request without a page_token."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListEntriesRequest { fn schema() -> &'static Schema { &LIST_ENTRIES_REQUEST } }
pub(crate) static LIST_ENTRIES_RESPONSE: Schema = Schema { name: "ListEntriesResponse", doc: doc!("The response of ListEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entries", doc: doc!("The entries on this page."), label: NO_LABEL, kind: Kind::Message(&ENTRY), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_page_token", doc: doc!("The page_token for the next request. Empty on the last page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "next_leaf", doc: doc!("The leaf index after the last entry on this page. To follow the log, pass this value as start_leaf once there are new entries."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListEntriesResponse { fn schema() -> &'static Schema { &LIST_ENTRIES_RESPONSE } }
pub(crate) static LIST_AUTHOR_ENTRIES_REQUEST: Schema = Schema { name: "ListAuthorEntriesRequest", doc: doc!("The request of ListAuthorEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "from_ms", doc: doc!("The start of the period in ledger time, in milliseconds since 1970. With 0, the list starts with the author's log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "to_ms", doc: doc!("The end of the period (exclusive). With 0, the period extends to the newest checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "before_page", doc: doc!("The next_before_page of the previous response, or 0 for the first request."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListAuthorEntriesRequest { fn schema() -> &'static Schema { &LIST_AUTHOR_ENTRIES_REQUEST } }
pub(crate) static LIST_AUTHOR_ENTRIES_RESPONSE: Schema = Schema { name: "ListAuthorEntriesResponse", doc: doc!("The response of ListAuthorEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proof", doc: doc!("The proof, including the newest pages. Set only if before_page is 0."), label: NO_LABEL, kind: Kind::Message(&AUTHOR_ENTRIES_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "pages", doc: doc!("The next pages, if before_page is not 0. Append them to the pages of the proof."), label: NO_LABEL, kind: Kind::Message(&AUTHOR_ENTRIES_PAGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "next_before_page", doc: doc!("The before_page for the next request, or 0 if the proof is complete."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListAuthorEntriesResponse { fn schema() -> &'static Schema { &LIST_AUTHOR_ENTRIES_RESPONSE } }
pub(crate) static GET_INCLUSION_PROOF_REQUEST: Schema = Schema { name: "GetInclusionProofRequest", doc: doc!("The request of GetInclusionProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry_id", doc: doc!("32 bytes: the entry id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: true, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: true, holds: None },
    Field { tag: 3, name: "tree_size", doc: doc!("The size of the log for which the node creates the proof. 0 selects the size at the newest certified checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetInclusionProofRequest { fn schema() -> &'static Schema { &GET_INCLUSION_PROOF_REQUEST } }
pub(crate) static GET_INCLUSION_PROOF_RESPONSE: Schema = Schema { name: "GetInclusionProofResponse", doc: doc!("The response of GetInclusionProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proof", doc: doc!("The inclusion proof."), label: NO_LABEL, kind: Kind::Message(&INCLUSION_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("The newest certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetInclusionProofResponse { fn schema() -> &'static Schema { &GET_INCLUSION_PROOF_RESPONSE } }
pub(crate) static BATCH_GET_INCLUSION_PROOFS_REQUEST: Schema = Schema { name: "BatchGetInclusionProofsRequest", doc: doc!("The request of BatchGetInclusionProofs."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_indexes", doc: doc!("The leaf indexes of the entries, at most 1,000."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetInclusionProofsRequest { fn schema() -> &'static Schema { &BATCH_GET_INCLUSION_PROOFS_REQUEST } }
pub(crate) static BATCH_GET_INCLUSION_PROOFS_RESPONSE: Schema = Schema { name: "BatchGetInclusionProofsResponse", doc: doc!("The response of BatchGetInclusionProofs."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proofs", doc: doc!("One proof for each leaf, in the order of the request."), label: NO_LABEL, kind: Kind::Message(&INCLUSION_PROOF), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("The certified checkpoint against which all the proofs verify."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetInclusionProofsResponse { fn schema() -> &'static Schema { &BATCH_GET_INCLUSION_PROOFS_RESPONSE } }
pub(crate) static GET_CONSISTENCY_PROOF_REQUEST: Schema = Schema { name: "GetConsistencyProofRequest", doc: doc!("The request of GetConsistencyProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "old_size", doc: doc!("The smaller size of the log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "new_size", doc: doc!("The larger size of the log. 0 selects the size at the newest certified checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetConsistencyProofRequest { fn schema() -> &'static Schema { &GET_CONSISTENCY_PROOF_REQUEST } }
pub(crate) static GET_CONSISTENCY_PROOF_RESPONSE: Schema = Schema { name: "GetConsistencyProofResponse", doc: doc!("The response of GetConsistencyProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proof", doc: doc!("The consistency proof."), label: NO_LABEL, kind: Kind::Message(&CONSISTENCY_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetConsistencyProofResponse { fn schema() -> &'static Schema { &GET_CONSISTENCY_PROOF_RESPONSE } }
pub(crate) static GET_CONSISTENCY_RECEIPT_REQUEST: Schema = Schema { name: "GetConsistencyReceiptRequest", doc: doc!("The request of GetConsistencyReceipt. You can send a saved response of GetCheckpoint or GetConsistencyReceipt unchanged. The HTTP endpoint ignores the extra fields, and so does grpcurl with -allow-unknown-fields."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("The checkpoint that the caller saved earlier."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetConsistencyReceiptRequest { fn schema() -> &'static Schema { &GET_CONSISTENCY_RECEIPT_REQUEST } }
pub(crate) static GET_CONSISTENCY_RECEIPT_RESPONSE: Schema = Schema { name: "GetConsistencyReceiptResponse", doc: doc!("The response of GetConsistencyReceipt."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("The newest certified checkpoint. The proof contains the same checkpoint; this copy lets the caller send the response as the next request."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "receipt", doc: doc!("The proof of consistency, or of a fork or a rollback."), label: NO_LABEL, kind: Kind::Message(&CONSISTENCY_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "genesis", doc: doc!("The genesis, as GetGenesis returns it, so that a verifier needs only the chain id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetConsistencyReceiptResponse { fn schema() -> &'static Schema { &GET_CONSISTENCY_RECEIPT_RESPONSE } }
pub(crate) static GET_RECEIPT_REQUEST: Schema = Schema { name: "GetReceiptRequest", doc: doc!("The request of GetReceipt."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entry_id", doc: doc!("32 bytes: the entry id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: true, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: true, holds: None },
] };
impl Described for crate::v1::GetReceiptRequest { fn schema() -> &'static Schema { &GET_RECEIPT_REQUEST } }
pub(crate) static GET_RECEIPT_RESPONSE: Schema = Schema { name: "GetReceiptResponse", doc: doc!("The response of GetReceipt."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "receipt", doc: doc!("The receipt."), label: NO_LABEL, kind: Kind::Message(&RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetReceiptResponse { fn schema() -> &'static Schema { &GET_RECEIPT_RESPONSE } }
pub(crate) static GET_BLOCK_REQUEST: Schema = Schema { name: "GetBlockRequest", doc: doc!("The request of GetBlock."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "height", doc: doc!("Height of the block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetBlockRequest { fn schema() -> &'static Schema { &GET_BLOCK_REQUEST } }
pub(crate) static GET_BLOCK_RESPONSE: Schema = Schema { name: "GetBlockResponse", doc: doc!("The response of GetBlock."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "block", doc: doc!("The block, with as many entries and outcomes as fit into one response."), label: NO_LABEL, kind: Kind::Message(&BLOCK), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("The block's certified checkpoint. Absent if the block is not a checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "more", doc: doc!("Whether the block has more entries than this response contains. StreamBlocks returns all of them."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetBlockResponse { fn schema() -> &'static Schema { &GET_BLOCK_RESPONSE } }
pub(crate) static STREAM_BLOCKS_REQUEST: Schema = Schema { name: "StreamBlocksRequest", doc: doc!("The request of StreamBlocks."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "first_height", doc: doc!("Height of the first block. A height above last_height fails with FIELD_INVALID. If last_height is not set, a height above the newest height + 1 fails with SIZE_NOT_REACHED."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "last_height", doc: doc!("Height of the last block. 0 selects the height of the newest certified checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StreamBlocksRequest { fn schema() -> &'static Schema { &STREAM_BLOCKS_REQUEST } }
pub(crate) static STREAM_BLOCKS_RESPONSE: Schema = Schema { name: "StreamBlocksResponse", doc: doc!("The response of StreamBlocks."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "block", doc: doc!("A block. The node splits a large block into several messages. Each message has the next entries and outcomes, and repeats all other fields."), label: NO_LABEL, kind: Kind::Message(&BLOCK), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("The block's certified checkpoint. Absent if the block is not a checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "more", doc: doc!("Whether the next message continues this block."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StreamBlocksResponse { fn schema() -> &'static Schema { &STREAM_BLOCKS_RESPONSE } }
pub(crate) static GET_MAP_PROOF_REQUEST: Schema = Schema { name: "GetMapProofRequest", doc: doc!("The request of GetMapProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "namespace", doc: doc!("A namespace of the map, such as \"author\", \"lottery\" or \"code\". docs/spec/formats.md lists the namespaces and the keys of each. Any other namespace fails with FIELD_INVALID."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "key", doc: doc!("The raw key. The key of a document or a health code is a hash, so a key of another length fails with FIELD_INVALID in those namespaces."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "min_tree_size", doc: doc!("The minimum size of the certified log. To read your own write, pass the write's leaf_index + 1. A node that is behind waits for up to a second, and then fails with SIZE_NOT_REACHED. 0 accepts any size."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "local", doc: doc!("Requests a local read, as in GetValueRequest. This field matters only for a register, and for a document that the node does not have. All other reads of the map are local. A read replica serves those two only as local reads."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetMapProofRequest { fn schema() -> &'static Schema { &GET_MAP_PROOF_REQUEST } }
pub(crate) static GET_MAP_PROOF_RESPONSE: Schema = Schema { name: "GetMapProofResponse", doc: doc!("The response of GetMapProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "receipt", doc: doc!("The proof of the key's value, or the proof that the key has no value."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetMapProofResponse { fn schema() -> &'static Schema { &GET_MAP_PROOF_RESPONSE } }
pub(crate) static LIST_LEAVES_REQUEST: Schema = Schema { name: "ListLeavesRequest", doc: doc!("The request of ListLeaves."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "kinds", doc: doc!("Matches entries of any of these kinds. An empty list matches all kinds. A search for NAMED_VALUE without TRANSACTION fails if the result would omit a transaction."), label: NO_LABEL, kind: Kind::Enum(&ENTRY_KIND), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "subject", doc: doc!("32 bytes, or absent: matches entries that have this subject or this id, and transactions that write this name hash."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "signers", doc: doc!("32 bytes each: matches entries that any of the authors with these ids wrote or approved. At most 16 ids. This field cannot be combined with a subject."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "start_leaf", doc: doc!("The leaf index at which the search starts."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "tree_size", doc: doc!("The size of the log to search. 0 selects the size at the newest certified checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListLeavesRequest { fn schema() -> &'static Schema { &LIST_LEAVES_REQUEST } }
pub(crate) static LIST_LEAVES_RESPONSE: Schema = Schema { name: "ListLeavesResponse", doc: doc!("The response of ListLeaves."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_indexes", doc: doc!("The matching leaf indexes, in log order. If there are 1,000, the log may have more matches after the last index."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "public_key", doc: doc!("32 bytes, Ed25519: the cosigning key of the responding member."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "signature", doc: doc!("64 bytes, Ed25519: the member's signature over the request, the root of the searched log, and the leaf indexes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListLeavesResponse { fn schema() -> &'static Schema { &LIST_LEAVES_RESPONSE } }
pub(crate) static LIST_NAMES_REQUEST: Schema = Schema { name: "ListNamesRequest", doc: doc!("The request of ListNames."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "start_leaf", doc: doc!("The leaf index at which the search starts: 0 for the first page, and then the next_leaf of the previous response."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "tree_size", doc: doc!("The size of the log to search. 0 selects the size at the newest certified checkpoint, and makes the read linearizable, as in KvService. For a local read, pass the size from GetCheckpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListNamesRequest { fn schema() -> &'static Schema { &LIST_NAMES_REQUEST } }
pub(crate) static LIST_NAMES_RESPONSE: Schema = Schema { name: "ListNamesResponse", doc: doc!("The response of ListNames."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "name_hashes", doc: doc!("32 bytes each: the hashes of the names whose first versions are in the searched leaves, in log order. A response has fewer than 11,000 hashes."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_leaf", doc: doc!("The start_leaf for the next request, or 0 if there are no more names."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "public_key", doc: doc!("32 bytes, Ed25519: the cosigning key of the responding member."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "signature", doc: doc!("64 bytes, Ed25519: the member's signature over the request, the root of the searched log, next_leaf and the name hashes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListNamesResponse { fn schema() -> &'static Schema { &LIST_NAMES_RESPONSE } }
pub(crate) static LIST_PUBLIC_NAMES_REQUEST: Schema = Schema { name: "ListPublicNamesRequest", doc: doc!("The request of ListPublicNames."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "prefix", doc: doc!("What the names start with."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "after", doc: doc!("The last name of the previous response. Leave it empty for the first page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "tree_size", doc: doc!("The minimum size of the log that the response covers. 0 selects the size at the newest certified checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListPublicNamesRequest { fn schema() -> &'static Schema { &LIST_PUBLIC_NAMES_REQUEST } }
pub(crate) static LIST_PUBLIC_NAMES_RESPONSE: Schema = Schema { name: "ListPublicNamesResponse", doc: doc!("The response of ListPublicNames."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "names", doc: doc!("The names. If there are 1,000, more may follow."), label: NO_LABEL, kind: Kind::String, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListPublicNamesResponse { fn schema() -> &'static Schema { &LIST_PUBLIC_NAMES_RESPONSE } }
pub(crate) static BATCH_GET_ENTRIES_REQUEST: Schema = Schema { name: "BatchGetEntriesRequest", doc: doc!("The request of BatchGetEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_indexes", doc: doc!("The leaf indexes of the entries, at most 1,000."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "without_bodies", doc: doc!("Whether to omit the bodies of the entries."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetEntriesRequest { fn schema() -> &'static Schema { &BATCH_GET_ENTRIES_REQUEST } }
pub(crate) static BATCH_GET_ENTRIES_RESPONSE: Schema = Schema { name: "BatchGetEntriesResponse", doc: doc!("The response of BatchGetEntries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entries", doc: doc!("The entries, in the order of the request. If the response would be too large, it contains only the first entries."), label: NO_LABEL, kind: Kind::Message(&ENTRY), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetEntriesResponse { fn schema() -> &'static Schema { &BATCH_GET_ENTRIES_RESPONSE } }
pub(crate) static INTAKE_RECORD: Schema = Schema { name: "IntakeRecord", doc: doc!("One record. Exactly one of the fields 4 to 7 is present."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "sequence", doc: doc!("Number of the record, from 0."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "previous", doc: doc!("32 bytes: plain BLAKE3 of the previous frame. Absent in the first record."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "at_ms", doc: doc!("Milliseconds since 1970, by the device's clock."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "opened", doc: doc!("Identifies the journal's station. Present only in the first record."), label: NO_LABEL, kind: Kind::Message(&INTAKE_OPENED), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "fact", doc: doc!("The station made an observation."), label: NO_LABEL, kind: Kind::Message(&INTAKE_FACT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "handed_in", doc: doc!("The station signed an entry for a fact."), label: NO_LABEL, kind: Kind::Message(&INTAKE_HANDED_IN), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "settled", doc: doc!("The ledger has recorded the entry of a fact."), label: NO_LABEL, kind: Kind::Message(&INTAKE_SETTLED), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::IntakeRecord { fn schema() -> &'static Schema { &INTAKE_RECORD } }
pub(crate) static INTAKE_OPENED: Schema = Schema { name: "IntakeOpened", doc: doc!("Identifies the journal."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "chain_id", doc: doc!("32 bytes: chain id of the ledger that the journal is for."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "station", doc: doc!("32 bytes, Ed25519: the station's author key, which signs all records."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "region", doc: doc!("The region's name."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::IntakeOpened { fn schema() -> &'static Schema { &INTAKE_OPENED } }
pub(crate) static INTAKE_FACT: Schema = Schema { name: "IntakeFact", doc: doc!("An observation: the kind and the body of the entry that will record it."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "kind", doc: doc!("Kind of the entry."), label: NO_LABEL, kind: Kind::Enum(&ENTRY_KIND), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "body", doc: doc!("Body of the entry."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::IntakeFact { fn schema() -> &'static Schema { &INTAKE_FACT } }
pub(crate) static INTAKE_HANDED_IN: Schema = Schema { name: "IntakeHandedIn", doc: doc!("The entry for a fact. The station writes this record before it first submits the entry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "fact", doc: doc!("Sequence of the fact's record."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "entry", doc: doc!("The signed entry."), label: NO_LABEL, kind: Kind::Message(&SIGNED_ENTRY), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::IntakeHandedIn { fn schema() -> &'static Schema { &INTAKE_HANDED_IN } }
pub(crate) static INTAKE_SETTLED: Schema = Schema { name: "IntakeSettled", doc: doc!("The final outcome of a fact's entry."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "fact", doc: doc!("Sequence of the fact's record."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "entry_id", doc: doc!("32 bytes: the entry id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "height", doc: doc!("Height of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "leaf_index", doc: doc!("Index of the entry's leaf in the log, if the entry was accepted."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "reason", doc: doc!("Why the entry was rejected. Unspecified if the entry was accepted."), label: NO_LABEL, kind: Kind::Enum(&REJECT_REASON), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::IntakeSettled { fn schema() -> &'static Schema { &INTAKE_SETTLED } }
pub(crate) static GET_VALUE_REQUEST: Schema = Schema { name: "GetValueRequest", doc: doc!("The request of GetValue."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "name", doc: doc!("The name, which is the key in the author's register."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "min_tree_size", doc: doc!("The minimum size of the certified log. To read your own write, pass the write's leaf_index + 1. A node that is behind waits for up to a second, and then fails with SIZE_NOT_REACHED. 0 accepts any size."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "local", doc: doc!("Requests a local read: the node responds from its newest certified state, without querying the other members. A local read works without a quorum, but can miss recent writes."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetValueRequest { fn schema() -> &'static Schema { &GET_VALUE_REQUEST } }
pub(crate) static GET_VALUE_RESPONSE: Schema = Schema { name: "GetValueResponse", doc: doc!("The response of GetValue."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proof", doc: doc!("The proof of the latest version, or the proof that the name has no value."), label: NO_LABEL, kind: Kind::Message(&KV_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetValueResponse { fn schema() -> &'static Schema { &GET_VALUE_RESPONSE } }
pub(crate) static LIST_VERSIONS_REQUEST: Schema = Schema { name: "ListVersionsRequest", doc: doc!("The request of ListVersions."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "name", doc: doc!("The name, which is the key in the author's register."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "from_version", doc: doc!("The next_from_version of the previous response, or 0 for the first page."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "min_tree_size", doc: doc!("The minimum size of the certified log, as in GetValueRequest."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "local", doc: doc!("Requests a local read, as in GetValueRequest. Only the first page depends on this field."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListVersionsRequest { fn schema() -> &'static Schema { &LIST_VERSIONS_REQUEST } }
pub(crate) static LIST_VERSIONS_RESPONSE: Schema = Schema { name: "ListVersionsResponse", doc: doc!("The response of ListVersions."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proof", doc: doc!("The proof, including the first page of versions. Set only if from_version is 0."), label: NO_LABEL, kind: Kind::Message(&KV_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "page", doc: doc!("The next page of versions, if from_version is not 0. Append this page to the pages of the proof."), label: NO_LABEL, kind: Kind::Message(&KV_PAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "next_from_version", doc: doc!("The from_version for the next request, or 0 if there are no more versions."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListVersionsResponse { fn schema() -> &'static Schema { &LIST_VERSIONS_RESPONSE } }
pub(crate) static GET_PAST_VALUE_REQUEST: Schema = Schema { name: "GetPastValueRequest", doc: doc!("The request of GetPastValue. Set either at_ms or version."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "author", doc: doc!("32 bytes: the author's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "name", doc: doc!("The name, which is the key in the author's register."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "at_ms", doc: doc!("The time, in milliseconds since 1970."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "version", doc: doc!("The number of the version. If the name has no such version, the response proves the latest version."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "min_tree_size", doc: doc!("The minimum size of the certified log, as in GetValueRequest."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "local", doc: doc!("Requests a local read, as in GetValueRequest."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetPastValueRequest { fn schema() -> &'static Schema { &GET_PAST_VALUE_REQUEST } }
pub(crate) static GET_PAST_VALUE_RESPONSE: Schema = Schema { name: "GetPastValueResponse", doc: doc!("The response of GetPastValue."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proof", doc: doc!("The proof of the requested version, and of the version that replaced it."), label: NO_LABEL, kind: Kind::Message(&PAST_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetPastValueResponse { fn schema() -> &'static Schema { &GET_PAST_VALUE_RESPONSE } }
pub(crate) static BATCH_GET_VERSIONS_REQUEST: Schema = Schema { name: "BatchGetVersionsRequest", doc: doc!("The request of BatchGetVersions."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "name_hashes", doc: doc!("The hashes of the names, computed like name_hash in NamedValue. At most 1,000 hashes, of 32 bytes each."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "min_tree_size", doc: doc!("The minimum size of the certified log, as in GetValueRequest."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "local", doc: doc!("Requests a local read, as in GetValueRequest."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetVersionsRequest { fn schema() -> &'static Schema { &BATCH_GET_VERSIONS_REQUEST } }
pub(crate) static BATCH_GET_VERSIONS_RESPONSE: Schema = Schema { name: "BatchGetVersionsResponse", doc: doc!("The response of BatchGetVersions."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proofs", doc: doc!("One proof for each name, in the order of the request."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "checkpoint", doc: doc!("The certified checkpoint against which all the proofs verify."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetVersionsResponse { fn schema() -> &'static Schema { &BATCH_GET_VERSIONS_RESPONSE } }
pub(crate) static BATCH_GET_VALUES_REQUEST: Schema = Schema { name: "BatchGetValuesRequest", doc: doc!("The request of BatchGetValues."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "name_hashes", doc: doc!("The hashes of the names, computed like name_hash in NamedValue. At most 1,000 hashes, of 32 bytes each."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "min_tree_size", doc: doc!("The minimum size of the certified log, as in GetValueRequest."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "at_tree_size", doc: doc!("Reads a snapshot: the node returns the versions that were the latest when the log had this size, so that several responses show the same state. The node waits for this size as it does for min_tree_size. 0 selects the newest state."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "local", doc: doc!("Requests a local read, as in GetValueRequest. A read with at_tree_size is always local."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetValuesRequest { fn schema() -> &'static Schema { &BATCH_GET_VALUES_REQUEST } }
pub(crate) static BATCH_GET_VALUES_RESPONSE: Schema = Schema { name: "BatchGetValuesResponse", doc: doc!("The response of BatchGetValues."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proofs", doc: doc!("For each name, in the order of the request, a proof of the latest KvState or a proof of absence. If the response would be too large, it covers only the first names. For a name that was written after at_tree_size, the proof shows the first version after that size."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "page", doc: doc!("The requested version of each name that has a value, in the same order, and the checkpoint against which all the proofs verify. The page has no epoch_changes."), label: NO_LABEL, kind: Kind::Message(&KV_PAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetValuesResponse { fn schema() -> &'static Schema { &BATCH_GET_VALUES_RESPONSE } }
pub(crate) static BATCH_GET_OWN_BODIES_REQUEST: Schema = Schema { name: "BatchGetOwnBodiesRequest", doc: doc!("The request of BatchGetOwnBodies."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_indexes", doc: doc!("The leaf indexes of versions that this author has written or approved, at most 1,000."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "member", doc: doc!("The number of the member whose node receives this request."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "at_ms", doc: doc!("The time of the request, in milliseconds since 1970. It must be within five minutes of the node's clock."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "public_key", doc: doc!("32 bytes, Ed25519: the author's current key."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "signature", doc: doc!("64 bytes, Ed25519: the author's signature over the other fields, as docs/spec/formats.md defines it."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "positions", doc: doc!("For each leaf, the position of the write in the transaction, or 0 for a NAMED_VALUE entry. If the list is empty, all positions are 0."), label: NO_LABEL, kind: Kind::Uint32, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetOwnBodiesRequest { fn schema() -> &'static Schema { &BATCH_GET_OWN_BODIES_REQUEST } }
pub(crate) static BATCH_GET_OWN_BODIES_RESPONSE: Schema = Schema { name: "BatchGetOwnBodiesResponse", doc: doc!("The response of BatchGetOwnBodies."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "member", doc: doc!("The number of this node's member. If the request specified another number, the response has no bodies. In that case, sign the request again with this number."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "bodies", doc: doc!("Canonical bytes of NamedValues, in the order of the request. If the response would be too large, it contains only the first values. An erased value is empty."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchGetOwnBodiesResponse { fn schema() -> &'static Schema { &BATCH_GET_OWN_BODIES_RESPONSE } }
/// `SeedProfile`
pub static SEED_PROFILE: Enum = Enum { prefix: "SEED_PROFILE_", values: &[
    Value { number: 0, name: "BEACON", doc: doc!("The contributions that arrived in time, followed by a beacon round that nobody could know in advance."), label: label!("With a public random number", "使用公共随机数", "参与截止后，用之后公布的公共随机数生成种子。逾期没有参与的单位列为缺席，摇号继续进行。"), since: 1 },
    Value { number: 1, name: "CLOSED", doc: doc!("The contributions of all contributors, however late the last contribution arrives. There is no beacon."), label: label!("Contributors only", "封闭式摇号", "不使用公共随机数。每家参与单位都必须参与，最后参与的一家最先知道结果。"), since: 1 },
] };
/// `RulingDecision`
pub static RULING_DECISION: Enum = Enum { prefix: "RULING_DECISION_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not decided."), label: label!("Not decided", "未处理", "处理异议时必须选择。"), since: 1 },
    Value { number: 1, name: "DISMISSED", doc: doc!("The objection has no effect."), label: label!("Dismissed", "驳回", "名额不变。"), since: 1 },
    Value { number: 2, name: "UPHELD", doc: doc!("The rows lose their prizes. If the objection lists no rows, the attempt can only be voided."), label: label!("Upheld", "成立", "异议涉及的人失去名额。针对整次摇号的，这一次只能作废。"), since: 1 },
] };
/// `ChoiceResult`
pub static CHOICE_RESULT: Enum = Enum { prefix: "CHOICE_RESULT_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: label!("Not filled in", "未填写", "必须填写一种结果。"), since: 1 },
    Value { number: 1, name: "CHOSEN", doc: doc!("The winner chose a unit."), label: label!("Chosen", "已选", "其他人不能再选这套房源。"), since: 1 },
    Value { number: 2, name: "RENOUNCED", doc: doc!("The winner gave up the prize in writing. It is free at once."), label: label!("Renounced", "书面放弃", "名额立即空出，不能撤回。"), since: 1 },
    Value { number: 3, name: "ABSENT", doc: doc!("The winner did not come, and can still choose later."), label: label!("Did not come", "未到场", "名额保留，以后可以补选。"), since: 1 },
] };
/// `LotteryStage`
pub static LOTTERY_STAGE: Enum = Enum { prefix: "LOTTERY_STAGE_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Not valid."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "OPEN", doc: doc!("The roster accepts rows."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "FROZEN", doc: doc!("The roster is frozen and the dice are not rolled."), label: NO_LABEL, since: 1 },
    Value { number: 3, name: "CONTRIBUTING", doc: doc!("Contributors contribute, and then the lottery waits for the beacon round."), label: NO_LABEL, since: 1 },
    Value { number: 5, name: "DRAWING", doc: doc!("The ranking is known and is being published."), label: NO_LABEL, since: 1 },
    Value { number: 6, name: "COMPLETE", doc: doc!("All batches are published."), label: NO_LABEL, since: 1 },
    Value { number: 7, name: "CERTIFIED", doc: doc!("The notary has certified the result."), label: NO_LABEL, since: 1 },
    Value { number: 8, name: "VOIDED", doc: doc!("The attempt was voided. A lottery is in this stage if no other attempt follows."), label: NO_LABEL, since: 1 },
] };
/// `PlaceStatus`
pub static PLACE_STATUS: Enum = Enum { prefix: "PLACE_STATUS_", values: &[
    Value { number: 0, name: "UNSPECIFIED", doc: doc!("Nothing: the row has a prize if it is one of the winners."), label: NO_LABEL, since: 1 },
    Value { number: 1, name: "PROMOTED", doc: doc!("The row got a prize from the waiting list."), label: NO_LABEL, since: 1 },
    Value { number: 2, name: "STRUCK", doc: doc!("An objection against the row was upheld. It has no prize."), label: NO_LABEL, since: 1 },
    Value { number: 3, name: "VACATED", doc: doc!("The prize went to a row of the waiting list, or the row was passed over there."), label: NO_LABEL, since: 1 },
    Value { number: 4, name: "REDEEMED", doc: doc!("The prize was handed out."), label: NO_LABEL, since: 1 },
    Value { number: 5, name: "RENOUNCED", doc: doc!("The row gave up its prize in writing."), label: NO_LABEL, since: 1 },
] };
pub(crate) static TIER: Schema = Schema { name: "Tier", doc: doc!("A group of rows that is drawn separately."), label: label!("Tier", "组别", "单独摇号的一组申请人。"), fields: &[
    Field { tag: 1, name: "name", doc: doc!("The tier's name, which must be unique within the lottery."), label: label!("Name", "名称", "同一次摇号的各组别不能重名。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "quota", doc: doc!("Number of winners."), label: label!("Prizes", "名额", "这一组有多少人中签。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "waiting_list", doc: doc!("Number of ranks after the winners that can still be promoted to a prize."), label: label!("Waiting list", "候补人数", "名额空出时，排在中签者之后的多少人可以递补。未中签者另有下一组别的，填 0。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "then", doc: doc!("1 + the index of a later tier. Rows of this tier that are not drawn enter the later tier, which also receives the remaining prizes. 0: there is no such tier. Since edition 4."), label: label!("Next tier for those who are not drawn", "未中签者参加的下一组别", "未中签的人和余下的名额转入后面的第几组，第一组是 1。0 表示不转入。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 4, choice: false, holds: None },
] };
impl Described for crate::v1::Tier { fn schema() -> &'static Schema { &TIER } }
pub(crate) static CONTRIBUTOR: Schema = Schema { name: "Contributor", doc: doc!("A party that contributes to the seed: a current member or an author, identified by the registered name and seed key."), label: label!("Contributor", "参与单位", "为摇号提供随机数的成员机构或已登记的单位。"), fields: &[
    Field { tag: 1, name: "institution", doc: doc!("The registered name."), label: label!("Name", "名称", "必须与账本上登记的名称一致。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "seed_key", doc: doc!("96 bytes, BLS12-381 G2 compressed: the registered seed key."), label: label!("Key for contributions", "参与摇号的密钥", "必须是该单位在账本上登记的密钥。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Contributor { fn schema() -> &'static Schema { &CONTRIBUTOR } }
pub(crate) static LOTTERY_OPEN: Schema = Schema { name: "LotteryOpen", doc: doc!("Opens a lottery and fixes the lottery's rules. Submitted by an organiser, approved by the notary. The entry id is the lottery's id."), label: label!("Opening of a lottery", "开设摇号", "规定摇号的全部规则，记入账本后不能再改。由主办方提交，公证处签名。"), fields: &[
    Field { tag: 1, name: "title", doc: doc!("The lottery's title."), label: label!("Title", "名称", "这次摇号的名称，所有人都能看到。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "tiers", doc: doc!("Each tier is drawn separately. Rows refer to tiers by index, from 0."), label: label!("Tiers and prizes", "组别和名额", "每个组别单独摇号。"), kind: Kind::Message(&TIER), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "rows_per_batch", doc: doc!("Number of ranks that one BatchResult publishes."), label: label!("Ranks in a batch", "每批公布的名次数", "公布单位一次公布多少个名次，最多 10,000 个。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "notary", doc: doc!("32 bytes: id of the author who rolls dice, records objections, rules on them and certifies the result."), label: label!("Notary", "公证处", "负责掷骰子或记录所报的数字，记录并处理异议，确认结果。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "registrar", doc: doc!("32 bytes: id of the author who fills and freezes the roster."), label: label!("Registrar", "登记单位", "负责登记申请人，并锁定名单。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "institute", doc: doc!("32 bytes: id of the author who publishes the results."), label: label!("Institute", "公布单位", "负责公布结果。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "contributors", doc: doc!("The parties that contribute to the seed. At least one must be a member that is neither organiser nor notary. From edition 5 on, a closed lottery needs two institutions, and one of the two must be neither the organiser's nor the registrar's institution."), label: label!("Contributors", "参与单位", "各提供一部分随机数。至少有一家是成员机构，并且不是主办方或公证处。"), kind: Kind::Message(&CONTRIBUTOR), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "with_dice", doc: doc!("Whether the notary rolls dice between the freeze and the contributions."), label: label!("Dice or called digits", "掷骰子或报数字", "选“是”表示名单锁定后先有这一步，各单位再参与。"), kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "contribution_window_ms", doc: doc!("Milliseconds of block time from the start of contributions to their close."), label: label!("Time for contributions", "提交随机数的时间", "从开始参与到截止有多长时间，最长 30 天。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "beacon_margin_ms", doc: doc!("Minimum time from the close of contributions to the pinned beacon round, in milliseconds. Absent in the closed profile."), label: label!("Time from the close to the public random number", "截止后等待公共随机数的时间", "参与截止后，至少过多久才公布所用的公共随机数，最长一天。封闭式摇号不填。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "beacon", doc: doc!("32 bytes: chain hash of a beacon in the genesis. Absent in the closed profile."), label: label!("Source of the public random number", "公共随机数的来源", "必须是创世文件列出的来源。封闭式摇号不填。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 12, name: "max_attempts", doc: doc!("The maximum number of attempts, including the first attempt."), label: label!("Most attempts", "最多摇号次数", "包括第一次在内，最多 16 次。只有作废后才会再摇。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 13, name: "identity_rule", doc: doc!("How identities are normalised: \"resident-id\", \"document\", \"name\" or \"text\". A colon and a description can follow."), label: label!("What identifies people", "用什么识别申请人", "居民身份证号填 resident-id，各种证件号码填 document，姓名和出生日期填 name，其他填 text。后面可以加冒号和说明。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 14, name: "registrar_tag_key_commitment", doc: doc!("32 bytes: commitment to the registrar's tag key."), label: label!("Registrar's tag key", "登记单位的标签密钥", "由密钥算出的承诺，不是密钥本身。请按登记单位的名片填写。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 15, name: "notary_tag_key_commitment", doc: doc!("32 bytes: commitment to the notary's tag key."), label: label!("Notary's tag key", "公证处的标签密钥", "由密钥算出的承诺，不是密钥本身。请按公证处的名片填写。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 16, name: "max_rows", doc: doc!("The maximum number of rows in the roster."), label: label!("Most people on the list", "名单人数上限", "名单满员后不能再登记。最多 4,000,000 人，分轮或按顺序选择时更少。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 17, name: "seed_profile", doc: doc!("What completes the seed."), label: label!("How the seed is completed", "种子的生成方式", "种子决定摇号结果。"), kind: Kind::Enum(&SEED_PROFILE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 18, name: "objection_window_ms", doc: doc!("Milliseconds of block time for objections after the last batch is published. The notary certifies after this period. With 0, the notary can certify at once."), label: label!("Period for objections", "异议期", "从结果全部公布时算起，期满后公证处才能确认结果。0 表示可以立即确认；中签者选房的摇号不能填 0。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 19, name: "redemption_window_ms", doc: doc!("Milliseconds of block time for redeeming a prize, counted from the notary's certificate or from a later promotion. 0: prizes are not redeemed on the ledger."), label: label!("Time to redeem a prize", "领取期限", "从公证处确认结果时算起，之后递补的从递补时算起。0 表示领取不记入账本。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 20, name: "full_ranking", doc: doc!("Whether batches publish all ranks instead of the winners only."), label: label!("Publish all ranks", "公布全部名次", "选“否”表示只公布中签者。"), kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 21, name: "contact", doc: doc!("Who answers questions about the lottery: a telephone number, an address or a web page, for people to read. Since edition 3."), label: label!("Contact", "咨询方式", "申请人向谁咨询：电话、地址或网址。"), kind: Kind::String, repeated: false, ascending: false, since: 3, choice: false, holds: None },
    Field { tag: 22, name: "order_of_choice", doc: doc!("Whether the winners of all tiers are ranked once more. After the notary's certificate, the winners choose prizes in this order. This ranking has the index after the last tier. Since edition 4."), label: label!("Winners choose in an order that is drawn", "中签者按摇出的顺序选择", "例如选房，在公证处确认结果后进行。必须设异议期，不能设领取期限。"), kind: Kind::Bool, repeated: false, ascending: false, since: 4, choice: false, holds: None },
    Field { tag: 23, name: "representatives", doc: doc!("How many applicants call a digit from 0 to 9 each, instead of dice. 0: the notary throws dice. Since edition 4."), label: label!("Applicants who call a digit each", "当众报数字的申请人数", "每人报一个 0 到 9 的数字，代替掷骰子，最多 32 人。0 表示由公证员掷骰子。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 4, choice: false, holds: None },
    Field { tag: 24, name: "notice_ms", doc: doc!("Milliseconds of block time for which the frozen roster is public before the seed can begin. During this notice period, the roster can be corrected. With 0, there is no notice period and no correction. Since edition 4."), label: label!("Notice period", "公示期", "锁定后的名单公示多久，最长 30 天。其间可以更正，期满才能摇号。0 表示不公示，也不能更正。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 4, choice: false, holds: None },
    Field { tag: 25, name: "test_draw", doc: doc!("Whether this is a test draw, which is never certified. Since edition 4."), label: label!("Test draw", "测试摇号", "步骤相同，但结果无效，没有人因此获得名额。"), kind: Kind::Bool, repeated: false, ascending: false, since: 4, choice: false, holds: None },
    Field { tag: 26, name: "first_number", doc: doc!("The number that people see for serial 0. Offices count from 1. Serials in messages do not change. Since edition 4."), label: label!("First number", "起始编号", "名单上第一个人的编号，通常是 1。账本内部的序号总是从 0 开始。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 4, choice: false, holds: None },
    Field { tag: 27, name: "units", doc: doc!("The units that winners can choose, such as the numbers of flats, each listed once. If empty, the lottery commits to no list. Since edition 5."), label: label!("List of flats", "房源清单", "中签者可以选择的全部房号，每个只能选一次。不填表示没有清单，任何房号都会被记录。"), kind: Kind::String, repeated: true, ascending: false, since: 5, choice: false, holds: None },
] };
impl Described for crate::v1::LotteryOpen { fn schema() -> &'static Schema { &LOTTERY_OPEN } }
pub(crate) static ROSTER_CHUNK: Schema = Schema { name: "RosterChunk", doc: doc!("Adds rows to the roster. Submitted by the registrar. Fields are columns: row i has serial first_serial + i."), label: label!("Registration of applicants", "登记申请人", "把一批申请人加入名单，由登记单位提交。账本上没有身份信息。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "申请人参加哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "first_serial", doc: doc!("Serial of the first row: the number of rows that the roster has."), label: label!("Serial of the first row", "第一行的序号", "等于名单上已有的行数。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "commitments", doc: doc!("32 bytes for each row: commitment to identity and holder key."), label: label!("Commitments", "承诺", "每人一个，由身份信息、随机的盐值和领取密钥算出，看不出是谁。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "tags", doc: doc!("32 bytes for each row: detects an identity that is registered twice."), label: label!("Tags", "标签", "每人一个，用来发现重复登记。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "tiers", doc: doc!("For each row, the index of the row's tier. If absent, all rows are in tier 0."), label: label!("Tiers", "组别", "每人在第几组，第一组是 0。不填表示都在第一组。"), kind: Kind::Uint32, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "weights", doc: doc!("For each row, the number of tickets, 1 to 64. If absent, each row has 1 ticket."), label: label!("Tickets", "签数", "每人有几签，1 到 64。不填表示每人一签。"), kind: Kind::Uint32, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RosterChunk { fn schema() -> &'static Schema { &ROSTER_CHUNK } }
pub(crate) static ROSTER_FREEZE: Schema = Schema { name: "RosterFreeze", doc: doc!("Freezes the roster, so that no more rows can be added. Submitted by the registrar, approved by the notary."), label: label!("Lock of the list", "锁定名单", "名单锁定，不能再加人。由登记单位提交，公证处签名。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "锁定哪次摇号的名单。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "roster_root", doc: doc!("32 bytes: root over all rows."), label: label!("Fingerprint of the list", "名单的指纹", "由名单的全部行算出，必须与账本上的名单一致。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "count", doc: doc!("Number of rows."), label: label!("Rows", "行数", "名单一共有多少行，包括已移除的。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RosterFreeze { fn schema() -> &'static Schema { &ROSTER_FREEZE } }
pub(crate) static ROSTER_CORRECTION: Schema = Schema { name: "RosterCorrection", doc: doc!("Removes rows from a roster and reopens the roster, so that other rows can be added. This is possible until the seed begins. Submitted by the notary, and approved by the registrar or the institute, whichever belongs to a different institution than the notary."), label: label!("Correction of the list", "更正名单", "移除一些人，并重新打开名单，以便补登。再次锁定后，公示期重新开始。由公证处提交，登记单位或公布单位签名。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "更正哪次摇号的名单。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "removed", doc: doc!("Ascending: serials of the rows that no longer take part. These applicants can be registered again."), label: label!("Serials to remove", "要移除的序号", "这些人不再参加摇号，但可以重新登记。序号从 0 开始，通常比编号小 1。只补登时不填。"), kind: Kind::Uint64, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "document_hash", doc: doc!("32 bytes: hash of the document with the reasons, which must be recorded on the ledger as evidence."), label: label!("Document with the reasons", "依据", "写明原因的文件，必须先记入账本。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RosterCorrection { fn schema() -> &'static Schema { &ROSTER_CORRECTION } }
pub(crate) static DICE_ROLL: Schema = Schema { name: "DiceRoll", doc: doc!("Records a roll of physical dice, or the digits that applicants called. Submitted by the notary."), label: label!("Dice or called digits", "报数字", "记录掷出的骰子点数，或申请人当众报出的数字，由公证处提交。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "数字用于哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "digits", doc: doc!("One byte for each digit, in order: 1 to 6 for a die, 0 to 9 for a digit that an applicant called."), label: label!("Digits", "数字", "按掷出或报出的顺序填写。骰子是 1 到 6，申请人报的数字是 0 到 9。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "evidence_hash", doc: doc!("32 bytes: hash of the recording, which must be recorded on the ledger as evidence."), label: label!("Recording of the event", "现场录像", "必须先记入账本。请先停止录像，之后不要改动文件。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "callers", doc: doc!("Serials of the applicants who called the digits, in the order of the digits. Empty for dice. Since edition 4."), label: label!("Who called them", "报数字的申请人", "按同样的顺序填写他们的序号。序号从 0 开始，通常比编号小 1。掷骰子时不填。"), kind: Kind::Uint64, repeated: true, ascending: false, since: 4, choice: false, holds: None },
] };
impl Described for crate::v1::DiceRoll { fn schema() -> &'static Schema { &DICE_ROLL } }
pub(crate) static SEED_CONTRIBUTION: Schema = Schema { name: "SeedContribution", doc: doc!("A contribution to the seed. Any author can submit it."), label: label!("Contribution", "提交随机数", "一家参与单位提供它的一部分随机数，任何已登记的单位都可以提交。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "参与哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "seed_key", doc: doc!("96 bytes: seed key of the contributor."), label: label!("Key for contributions", "参与摇号的密钥", "参与单位登记的密钥，表明是哪一家参与。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "signature", doc: doc!("48 bytes, BLS12-381 G1 compressed: signature over the contribution message."), label: label!("Signature", "签名", "用参与摇号的密钥算出，就是这家单位提供的随机数。它不能选择这个数。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::SeedContribution { fn schema() -> &'static Schema { &SEED_CONTRIBUTION } }
pub(crate) static BEACON_ROUND: Schema = Schema { name: "BeaconRound", doc: doc!("The beacon round that completes the seed. Any author can submit it."), label: label!("Public random number", "公共随机数", "记录规则约定的那一期公共随机数，随即摇号。任何已登记的单位都可以提交。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "公共随机数用于哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "round", doc: doc!("The pinned beacon round."), label: label!("Round", "期号", "必须是本次摇号约定的那一期。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "signature", doc: doc!("48 bytes, BLS12-381 G1 compressed: the beacon's signature."), label: label!("Signature", "签名", "公共随机数来源对这一期的签名，随机数由它算出。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BeaconRound { fn schema() -> &'static Schema { &BEACON_ROUND } }
pub(crate) static BATCH_RESULT: Schema = Schema { name: "BatchResult", doc: doc!("Publishes consecutive ranks of one tier. Submitted by the institute."), label: label!("Publication of results", "公布结果", "公布一个组别中相连的一批名次，由公布单位提交。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "公布哪次摇号的结果。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "tier", doc: doc!("Index of the tier."), label: label!("Tier", "组别", "填写第几组，第一组是 0。选择顺序排在最后一组之后。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "batch", doc: doc!("Number of the batch within the tier, from 0."), label: label!("Batch", "批次", "这一组别的第几批，第一批是 0。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "serials", doc: doc!("The rows' serials in order of rank."), label: label!("Serials", "序号", "按名次排列，必须与摇号算出的一致。"), kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::BatchResult { fn schema() -> &'static Schema { &BATCH_RESULT } }
pub(crate) static LOTTERY_CERTIFY: Schema = Schema { name: "LotteryCertify", doc: doc!("Certifies the published result. Submitted by the notary."), label: label!("Certificate of the result", "公证处确认", "确认已公布的结果，由公证处提交。确认后结果生效。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "确认哪次摇号的结果。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "document_hash", doc: doc!("32 bytes: hash of the notarial document, which must be recorded on the ledger as evidence."), label: label!("Deed", "公证书", "必须先记入账本。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::LotteryCertify { fn schema() -> &'static Schema { &LOTTERY_CERTIFY } }
pub(crate) static LOTTERY_VOID: Schema = Schema { name: "LotteryVoid", doc: doc!("Voids an attempt, so that it has no result. Needs the same signatures as a change of members. The next attempt uses the same roster."), label: label!("Voiding of an attempt", "摇号作废", "宣布这一次无效，没有人中签。如果还有下一次，使用同一份名单。须由现任成员机构按签名规则签名。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "作废的是哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "reason", doc: doc!("Why the attempt is voided."), label: label!("Reason", "原因", "为什么作废，所有人都能看到。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "evidence_hash", doc: doc!("32 bytes: hash of a document that is recorded on the ledger as evidence. The hash can be absent if the chain itself shows that the close of contributions was not certified in time."), label: label!("Document with the reasons", "依据", "必须先记入账本。只有账本本身表明参与截止没有及时得到认证时，才可以不填。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "absentees", doc: doc!("96 bytes each, ascending: seed keys of contributors who did not contribute to a lottery with the closed profile. They are dropped from later attempts."), label: label!("Absent contributors", "缺席的参与单位", "只用于封闭式摇号：逾期没有参与的单位的密钥。以后各次摇号不再需要它们。"), kind: Kind::Bytes, repeated: true, ascending: true, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::LotteryVoid { fn schema() -> &'static Schema { &LOTTERY_VOID } }
pub(crate) static OBJECTION: Schema = Schema { name: "Objection", doc: doc!("Records an objection that somebody raised. Submitted by the notary."), label: label!("Objection", "异议", "记录有人提出的异议，由公证处提交。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "异议针对哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "serials", doc: doc!("Ascending: serials of the rows that are objected to. If empty, the objection is against the whole attempt."), label: label!("The objection is about", "异议涉及", "填写有关的人的序号。序号从 0 开始，通常比编号小 1。不填表示整次摇号。"), kind: Kind::Uint64, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "document_hash", doc: doc!("32 bytes: hash of the document with the objection, which must be recorded on the ledger as evidence."), label: label!("Document with the objection", "异议文件", "必须先记入账本。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Objection { fn schema() -> &'static Schema { &OBJECTION } }
pub(crate) static RULING: Schema = Schema { name: "Ruling", doc: doc!("Rules on an objection. Submitted by the notary, and approved by the registrar or the institute, whichever belongs to a different institution than the notary."), label: label!("Ruling on an objection", "异议处理决定", "由公证处提交，登记单位或公布单位签名。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "异议针对哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "objection", doc: doc!("32 bytes: entry id of the objection."), label: label!("Objection", "异议", "要处理的异议的记录编号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "decision", doc: doc!("The decision."), label: label!("Decision", "处理结果", "异议期满后才能认定成立，让有关的人有时间答复。"), kind: Kind::Enum(&RULING_DECISION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "document_hash", doc: doc!("32 bytes: hash of the document with the reasons, which must be recorded on the ledger as evidence."), label: label!("Document with the reasons", "依据", "写明理由的文件，必须先记入账本。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Ruling { fn schema() -> &'static Schema { &RULING } }
pub(crate) static PROMOTION: Schema = Schema { name: "Promotion", doc: doc!("Gives free prizes to the next rows of the waiting list. Any author can submit it."), label: label!("Promotion from the waiting list", "候补递补", "把空出的名额给候补名单上的下一位，任何已登记的单位都可以提交。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "名额属于哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The current attempt, from 1."), label: label!("Attempt", "第几次摇号", "现在进行的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "tier", doc: doc!("Index of the tier."), label: label!("Tier", "组别", "填写第几组，第一组是 0。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "vacated", doc: doc!("Ascending: serials whose prizes are free, because the row was struck, renounced or did not redeem in time."), label: label!("Serials whose prizes are free", "空出名额的序号", "这些人的名额已因异议成立而取消、书面放弃，或逾期未领。"), kind: Kind::Uint64, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "serials", doc: doc!("Serials that get the prizes, in order of rank: the next ones of the waiting list that were not struck."), label: label!("Serials that get the prizes", "递补的序号", "按名次排列，必须是候补名单上接下来的人。"), kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Promotion { fn schema() -> &'static Schema { &PROMOTION } }
pub(crate) static UNIT_CHOICE: Schema = Schema { name: "UnitChoice", doc: doc!("The choice of one winner."), label: label!("Choice of one winner", "一位中签者的选择", "轮到这位中签者时的结果。"), fields: &[
    Field { tag: 1, name: "serial", doc: doc!("Serial of the row."), label: label!("Serial", "序号", "中签者的序号，从 0 开始，通常比编号小 1。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "result", doc: doc!("What the winner did."), label: label!("Result", "结果", "中签者选定了房源、书面放弃，还是没有到场。"), kind: Kind::Enum(&CHOICE_RESULT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "unit", doc: doc!("What was chosen, for example the number of a flat. Absent for the other results."), label: label!("Unit", "房号", "选定的房源，例如 3-1201。放弃或未到场时不填。"), kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::UnitChoice { fn schema() -> &'static Schema { &UNIT_CHOICE } }
pub(crate) static UNIT_CHOICES: Schema = Schema { name: "UnitChoices", doc: doc!("Records which units winners chose, in the order of choice. Submitted by the notary, and approved by the registrar or the institute, whichever belongs to a different institution than the notary."), label: label!("Choices of winners", "选房", "记录中签者选定的房源，以及谁放弃或未到场。由公证处提交，登记单位或公布单位签名。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "中签者参加的是哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The certified attempt."), label: label!("Attempt", "第几次摇号", "公证处确认的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "choices", doc: doc!("The choices, in the order in which the winners made them."), label: label!("Choices", "选择", "按选择的先后填写，一次最多 100 项。"), kind: Kind::Message(&UNIT_CHOICE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "document_hash", doc: doc!("32 bytes: hash of the minutes, or of the written renunciation, which must be recorded on the ledger as evidence."), label: label!("Minutes of the choice", "现场记录", "选房的现场记录或书面放弃的文件，必须先记入账本。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::UnitChoices { fn schema() -> &'static Schema { &UNIT_CHOICES } }
pub(crate) static REDEMPTION: Schema = Schema { name: "Redemption", doc: doc!("Records that a winner has received the prize. Submitted by a point of sale, with the holder's signature."), label: label!("Redemption of a prize", "领取名额", "记录中签者已经领取，由柜台提交，并附有中签者的签名。每个名额只能领取一次。"), fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: label!("Lottery", "摇号", "名额属于哪次摇号。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("The certified attempt."), label: label!("Attempt", "第几次摇号", "公证处确认的是第几次，第一次是 1。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "serial", doc: doc!("Serial of the row."), label: label!("Serial", "序号", "中签者的序号，从 0 开始，通常比编号小 1。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "identity_hash", doc: doc!("32 bytes: salted hash of the identity. The row's commitment is computed from this hash and the holder key."), label: label!("Fingerprint of the identity", "身份信息的指纹", "与领取密钥一起，核实名单上的这一行是谁。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "holder_key", doc: doc!("32 bytes, Ed25519: the holder's key."), label: label!("Holder key", "领取密钥", "中签者的公钥，必须与登记时的一致。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "tag", doc: doc!("32 bytes: the row's tag."), label: label!("Tag", "标签", "名单上这一行的标签。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "tier", doc: doc!("The row's tier."), label: label!("Tier", "组别", "名单上这一行在第几组，第一组是 0。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "weight", doc: doc!("The row's number of tickets."), label: label!("Tickets", "签数", "名单上这一行有几签。"), kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "path", doc: doc!("32 bytes each: inclusion path of the row in the roster."), label: label!("Proof of the row", "名单证明", "证明锁定的名单上确实有这一行。"), kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "signed_at_ms", doc: doc!("Milliseconds since 1970, by the holder's clock."), label: label!("Time of the signature", "签名时间", "按中签者设备的时间。领取码一分钟内有效。"), kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "holder_signature", doc: doc!("64 bytes, Ed25519: the holder's signature over shop, row and time."), label: label!("Holder's signature", "中签者的签名", "表明中签者此时在这个柜台领取。"), kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Redemption { fn schema() -> &'static Schema { &REDEMPTION } }
pub(crate) static CONTRIBUTION: Schema = Schema { name: "Contribution", doc: doc!("A contribution that was accepted."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "seed_key", doc: doc!("96 bytes: seed key of the contributor."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "signature", doc: doc!("48 bytes, BLS12-381 G1 compressed."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "timestamp_ms", doc: doc!("Timestamp of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Contribution { fn schema() -> &'static Schema { &CONTRIBUTION } }
pub(crate) static TIER_RESULT: Schema = Schema { name: "TierResult", doc: doc!("The result of one tier."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "entrants", doc: doc!("Number of rows in the ranking: the participating rows that were registered in the tier or came from an earlier tier. In the order of choice, this is the number of winners of all tiers."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "ranking_root", doc: doc!("32 bytes: root over the serials in order of rank."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "cutoff_ticket", doc: doc!("32 bytes: ticket of the last winner. Absent if nobody won."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "cutoff_serial", doc: doc!("Serial of the last winner. 0 if nobody won."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "batches_published", doc: doc!("Number of batches that are published."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "winners", doc: doc!("Number of winners: the quota plus the prizes that earlier tiers left to this tier, but no more than the number of entrants."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "promoted_through", doc: doc!("Promotions have reached all ranks below this rank. 0 if there was no promotion."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "chosen_through", doc: doc!("All ranks below this rank have had a turn to choose. In the order of choice, this counts the winners. In a tier, it counts the promoted rows. 0 if nobody has had a turn."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::TierResult { fn schema() -> &'static Schema { &TIER_RESULT } }
pub(crate) static ATTEMPT_VOID: Schema = Schema { name: "AttemptVoid", doc: doc!("An attempt that was voided."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "attempt", doc: doc!("Number of the attempt, from 1."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "reason", doc: doc!("As in the LotteryVoid."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "evidence_hash", doc: doc!("As in the LotteryVoid."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "leaf_index", doc: doc!("Leaf index of the LotteryVoid."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "drawn", doc: doc!("Whether the attempt's seed, and therefore the ranking, was known when the attempt was voided."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::AttemptVoid { fn schema() -> &'static Schema { &ATTEMPT_VOID } }
pub(crate) static ROSTER_CORRECTED: Schema = Schema { name: "RosterCorrected", doc: doc!("A correction of the roster."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_index", doc: doc!("Leaf index of the RosterCorrection."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "at_ms", doc: doc!("Timestamp of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "frozen_at_ms", doc: doc!("LotteryState.frozen_at_ms before the correction. 0: the roster was not frozen."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "rows", doc: doc!("Number of rows before the correction. Later rows have this serial or a higher one."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "removed", doc: doc!("Number of rows that were removed."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "document_hash", doc: doc!("As in the RosterCorrection."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RosterCorrected { fn schema() -> &'static Schema { &ROSTER_CORRECTED } }
pub(crate) static LOTTERY_STATE: Schema = Schema { name: "LotteryState", doc: doc!("The map's value under (\"lottery\", lottery id). Fields that describe an attempt refer to the current attempt."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "stage", doc: doc!("Stage of the current attempt."), label: NO_LABEL, kind: Kind::Enum(&LOTTERY_STAGE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("Number of the current attempt, from 1."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "open_leaf_index", doc: doc!("Leaf index of the LotteryOpen."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "rows", doc: doc!("Number of rows."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "roster_root", doc: doc!("32 bytes: root over the rows."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "tickets", doc: doc!("Sum of the rows' weights."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "dice", doc: doc!("The dice as thrown, one byte each."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "contributions_close_ms", doc: doc!("Close of contributions (T1), in milliseconds of block time."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "beacon_round", doc: doc!("The pinned beacon round. 0 in the closed profile."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 10, name: "contributions", doc: doc!("The accepted contributions, in the order of the log."), label: NO_LABEL, kind: Kind::Message(&CONTRIBUTION), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 11, name: "beacon_signature", doc: doc!("48 bytes: the beacon's signature of the pinned round."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 12, name: "seed", doc: doc!("32 bytes. Absent before the draw."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 13, name: "results", doc: doc!("One result for each tier, followed by one for the order of choice if the rules have it. Empty before the draw."), label: NO_LABEL, kind: Kind::Message(&TIER_RESULT), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 14, name: "document_hash", doc: doc!("32 bytes: hash of the notarial document that certifies the result."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 15, name: "rules", doc: doc!("The rules, as in the LotteryOpen, but without the list of units."), label: NO_LABEL, kind: Kind::Message(&LOTTERY_OPEN), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 16, name: "close_certified", doc: doc!("The chain carries a certificate which shows that contributions closed before the pinned round was public."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 17, name: "voids", doc: doc!("All voided attempts, oldest first. The map stores the state of each under \"lottery attempt\"."), label: NO_LABEL, kind: Kind::Message(&ATTEMPT_VOID), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 18, name: "dropped", doc: doc!("96 bytes each: seed keys of contributors that were dropped as absentees of earlier attempts."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 19, name: "completed_at_ms", doc: doc!("Timestamp of the block with which all batches of all tiers were published. 0 before that."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 20, name: "certified_at_ms", doc: doc!("Timestamp of the LotteryCertify's block. 0 before that."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 21, name: "objections", doc: doc!("Number of objections in this attempt. From edition 3 on, this includes the objections that were open when the attempt began."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 22, name: "objections_open", doc: doc!("Number of objections in this attempt without a ruling."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 23, name: "tainted", doc: doc!("An objection against the attempt as a whole was upheld."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 24, name: "organiser", doc: doc!("32 bytes: id of the author that opened the lottery."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 25, name: "rules_version", doc: doc!("The edition in which the lottery was opened. The lottery keeps that edition's rules on tainted attempts and on objections after a void. 0 for an edition before 3."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 26, name: "frozen_at_ms", doc: doc!("When the frozen roster became public in this attempt: the timestamp of the block that froze the roster, or that voided the previous attempt. 0 if the roster is not frozen, or if the lottery was opened before edition 4."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 27, name: "removed", doc: doc!("Ascending: serials of the rows that corrections removed from the roster."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 28, name: "corrections", doc: doc!("All corrections of the roster, oldest first."), label: NO_LABEL, kind: Kind::Message(&ROSTER_CORRECTED), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 29, name: "callers", doc: doc!("Serials of the applicants who called the digits in `dice`, in the order of the digits."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 30, name: "seen_rows", doc: doc!("Number of rows in the newest voided attempt whose ranking could be computed. Corrections cannot remove them."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 31, name: "institutions", doc: doc!("The names of the institutions that influence the seed. This field and all following fields are absent if the lottery was opened before edition 5. Since edition 5."), label: NO_LABEL, kind: Kind::Message(&LOTTERY_INSTITUTIONS), repeated: false, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 32, name: "listed_units", doc: doc!("Number of units in the LotteryOpen's list. 0: it has none. Since edition 5."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 33, name: "choosers", doc: doc!("Number of winners who have chosen a unit in this attempt, including those who lost it later. Since edition 5."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 34, name: "choice_entries", doc: doc!("Number of UnitChoices entries in this attempt. A record with fewer is incomplete. Since edition 5."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 35, name: "promotion_entries", doc: doc!("Number of Promotion entries in this attempt. A record with fewer is incomplete. Since edition 5."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 36, name: "contributing_since_ms", doc: doc!("Timestamp of the block with which the stage became Contributing. 0 before that. Since edition 5."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 37, name: "postponements", doc: doc!("The postponements of all attempts, oldest first. Since edition 5."), label: NO_LABEL, kind: Kind::Message(&POSTPONEMENT), repeated: true, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 38, name: "seen", doc: doc!("Whether somebody may have computed a ranking of this lottery, in this attempt or an earlier attempt. Since edition 5."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 39, name: "concurrent", doc: doc!("The organiser's other real lotteries that were running when this lottery was opened. Once this lottery is finished, the field also covers the lotteries that were frozen in the meantime. Absent in a test draw, or if there is nothing to report. Since edition 6."), label: NO_LABEL, kind: Kind::Message(&CONCURRENT_DRAWS), repeated: false, ascending: false, since: 6, choice: false, holds: None },
] };
impl Described for crate::v1::LotteryState { fn schema() -> &'static Schema { &LOTTERY_STATE } }
pub(crate) static LOTTERY_INSTITUTIONS: Schema = Schema { name: "LotteryInstitutions", doc: doc!("The registered names of the institutions that influence a lottery's seed."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "organiser", doc: doc!("The institution of the author who opened the lottery."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "notary", doc: doc!("The notary's institution."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "registrar", doc: doc!("The registrar's institution."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "contributors", doc: doc!("The institutions whose contributions are in the seed of this attempt, each listed once, in the order of the rules. In the closed profile, these are all contributors that were not dropped. With a beacon, they are the contributors that have contributed."), label: NO_LABEL, kind: Kind::String, repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::LotteryInstitutions { fn schema() -> &'static Schema { &LOTTERY_INSTITUTIONS } }
pub(crate) static POSTPONEMENT: Schema = Schema { name: "Postponement", doc: doc!("Records that a block started a period of the lottery, but was certified much later than the block's timestamp. A period that starts at or after from_ms, and before until_ms, is counted from until_ms."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "from_ms", doc: doc!("Timestamp of the block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "until_ms", doc: doc!("The time by which the block was certified."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "tree_size", doc: doc!("Size of the log before the block that carried the certificate."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::Postponement { fn schema() -> &'static Schema { &POSTPONEMENT } }
pub(crate) static PERIOD_BEGUN: Schema = Schema { name: "PeriodBegun", doc: doc!("A block that began a period of a lottery."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "from_ms", doc: doc!("Timestamp of the block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "height", doc: doc!("A certificate at this height or above confirms the start of the period."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::PeriodBegun { fn schema() -> &'static Schema { &PERIOD_BEGUN } }
pub(crate) static UNCONFIRMED_PERIODS: Schema = Schema { name: "UnconfirmedPeriods", doc: doc!("The map's value under (\"periods unconfirmed\", no key): beginnings of periods that wait for a certificate."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "revision", doc: doc!("The number of times that this list has changed. The counter ensures that the map's value is never empty."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "periods", doc: doc!("Oldest first."), label: NO_LABEL, kind: Kind::Message(&PERIOD_BEGUN), repeated: true, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::UnconfirmedPeriods { fn schema() -> &'static Schema { &UNCONFIRMED_PERIODS } }
pub(crate) static UNCERTIFIED_DRAW: Schema = Schema { name: "UncertifiedDraw", doc: doc!("An uncertified lottery, other than a test draw, whose ranking somebody may have computed."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "title", doc: doc!("The lottery's title."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "drawn", doc: doc!("Whether the ledger has drawn one of the lottery's attempts. If not, only the last part of the seed is missing."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::UncertifiedDraw { fn schema() -> &'static Schema { &UNCERTIFIED_DRAW } }
pub(crate) static UNCERTIFIED_DRAWS: Schema = Schema { name: "UncertifiedDraws", doc: doc!("The map's value under (\"draws uncertified\", name of the organiser's institution in UTF-8). Absent if the organiser has never had such a draw."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "revision", doc: doc!("The number of times that this list has changed. The counter ensures that the map's value is never empty."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "count", doc: doc!("Number of uncertified draws."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "draws", doc: doc!("At most 8 of these draws, in the order in which they were added. A new draw displaces the oldest."), label: NO_LABEL, kind: Kind::Message(&UNCERTIFIED_DRAW), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "running", doc: doc!("Number of the organiser's real lotteries that are running: they were frozen, and are not finished. Later editions also count those that were voided for good after their result could be computed. Since edition 6."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 6, choice: false, holds: None },
    Field { tag: 5, name: "running_draws", doc: doc!("At most 8 of the running lotteries, in the order in which they were frozen. A new lottery displaces the oldest. Since edition 6."), label: NO_LABEL, kind: Kind::Message(&UNCERTIFIED_DRAW), repeated: true, ascending: false, since: 6, choice: false, holds: None },
    Field { tag: 6, name: "frozen", doc: doc!("Number of lotteries that have been counted in `running`. Since edition 6."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 6, choice: false, holds: None },
    Field { tag: 7, name: "frozen_draws", doc: doc!("The last 9 of these lotteries, oldest first. Since edition 6."), label: NO_LABEL, kind: Kind::Message(&UNCERTIFIED_DRAW), repeated: true, ascending: false, since: 6, choice: false, holds: None },
] };
impl Described for crate::v1::UncertifiedDraws { fn schema() -> &'static Schema { &UNCERTIFIED_DRAWS } }
pub(crate) static CONCURRENT_DRAWS: Schema = Schema { name: "ConcurrentDraws", doc: doc!("The organiser's other real lotteries that were frozen and unfinished while one lottery ran."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "count", doc: doc!("Number of such lotteries."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "draws", doc: doc!("At most 8 of these lotteries."), label: NO_LABEL, kind: Kind::Message(&UNCERTIFIED_DRAW), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "frozen_before", doc: doc!("UncertifiedDraws.frozen when the lottery was opened."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ConcurrentDraws { fn schema() -> &'static Schema { &CONCURRENT_DRAWS } }
pub(crate) static OBJECTION_STATE: Schema = Schema { name: "ObjectionState", doc: doc!("The map's value under (\"objection\", entry id of the objection)."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "attempt", doc: doc!("Number of the attempt in which the objection was recorded."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "serials", doc: doc!("As in the Objection."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "leaf_index", doc: doc!("Leaf index of the Objection."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "decision", doc: doc!("The decision. Unspecified: there is no ruling yet."), label: NO_LABEL, kind: Kind::Enum(&RULING_DECISION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "ruling_leaf_index", doc: doc!("Leaf index of the Ruling."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "since_ms", doc: doc!("Timestamp of the Objection's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ObjectionState { fn schema() -> &'static Schema { &OBJECTION_STATE } }
pub(crate) static PLACE_STATE: Schema = Schema { name: "PlaceState", doc: doc!("The map's value under (\"place\", lottery id ‖ attempt ‖ serial): the state of a row's prize. Absent if nothing has happened to the prize."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "status", doc: doc!("What has happened."), label: NO_LABEL, kind: Kind::Enum(&PLACE_STATUS), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "since_ms", doc: doc!("Timestamp of the block that set the status."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "leaf_index", doc: doc!("Leaf index of the newest entry that changed this state."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "shop", doc: doc!("32 bytes: id of the point of sale, if the prize was redeemed."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "objections_open", doc: doc!("Number of objections against the row that have no ruling, while the row can still lose the prize."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "contested_since_ms", doc: doc!("Since when there has been such an objection without interruption. 0: there is none."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 7, name: "unit", doc: doc!("What the row has chosen."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 8, name: "absent_at_ms", doc: doc!("Timestamp of the block that recorded that the winner did not come to choose. 0: there is none."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 9, name: "choices", doc: doc!("Everything that UnitChoices entries recorded for the row, oldest first. It stays when the row loses its prize. None if the lottery was opened before edition 5. Since edition 5."), label: NO_LABEL, kind: Kind::Message(&RECORDED_CHOICE), repeated: true, ascending: false, since: 5, choice: false, holds: None },
    Field { tag: 10, name: "chose_as", doc: doc!("LotteryState.choosers after the row's first choice of a unit: 1 if it chose before all others. 0: it has not. Since edition 5."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 5, choice: false, holds: None },
] };
impl Described for crate::v1::PlaceState { fn schema() -> &'static Schema { &PLACE_STATE } }
pub(crate) static RECORDED_CHOICE: Schema = Schema { name: "RecordedChoice", doc: doc!("What two institutions recorded for a row. Each unit after the first one replaces the one before."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "result", doc: doc!("As in the UnitChoice."), label: NO_LABEL, kind: Kind::Enum(&CHOICE_RESULT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "unit", doc: doc!("As in the UnitChoice."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "at_ms", doc: doc!("Timestamp of the block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "leaf_index", doc: doc!("Leaf index of the UnitChoices."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "document_hash", doc: doc!("As in the UnitChoices."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "after_hearing", doc: doc!("Whether this choice took a unit from the row after another winner had chosen, and therefore needed a hearing."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RecordedChoice { fn schema() -> &'static Schema { &RECORDED_CHOICE } }
pub(crate) static REMOVED_ROW: Schema = Schema { name: "RemovedRow", doc: doc!("The map's value under (\"removed row\", lottery id ‖ serial). Absent: the row takes part."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "leaf_index", doc: doc!("Leaf index of the RosterCorrection."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "at_ms", doc: doc!("Timestamp of the entry's block."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::RemovedRow { fn schema() -> &'static Schema { &REMOVED_ROW } }
pub(crate) static UNIT_STATE: Schema = Schema { name: "UnitState", doc: doc!("The map's value under (\"unit\", lottery id ‖ attempt ‖ normalised name of the unit): the row that last chose the unit. The unit is taken as long as that row's PlaceState lists the unit."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "serial", doc: doc!("Serial of the row."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "leaf_index", doc: doc!("Leaf index of the UnitChoices."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::UnitState { fn schema() -> &'static Schema { &UNIT_STATE } }
pub(crate) static STANDING_OBJECTIONS: Schema = Schema { name: "StandingObjections", doc: doc!("The map's value under (\"objections standing\", lottery id): the objections that carry over to the next attempt if the current attempt is voided. Objections recorded after the notary's certificate are not included."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "revision", doc: doc!("The number of times that this list has changed. The counter ensures that the map's value is never empty."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "objections", doc: doc!("32 bytes each, in the order of the log: entry ids of the objections without a ruling, and of those that were upheld against single rows."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "rows", doc: doc!("Total number of rows that these objections list."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StandingObjections { fn schema() -> &'static Schema { &STANDING_OBJECTIONS } }
pub(crate) static CONTRIBUTING_LOTTERIES: Schema = Schema { name: "ContributingLotteries", doc: doc!("The map's value under (\"lotteries contributing\", no key): the lotteries that are waiting for a certificate of the close of contributions."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "revision", doc: doc!("The number of times that this list has changed. The counter ensures that the map's value is never empty."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "lottery_ids", doc: doc!("32 bytes each, ascending."), label: NO_LABEL, kind: Kind::Bytes, repeated: true, ascending: true, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ContributingLotteries { fn schema() -> &'static Schema { &CONTRIBUTING_LOTTERIES } }
pub(crate) static GET_LOTTERY_REQUEST: Schema = Schema { name: "GetLotteryRequest", doc: doc!("The request of GetLottery."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes: the lottery's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetLotteryRequest { fn schema() -> &'static Schema { &GET_LOTTERY_REQUEST } }
pub(crate) static GET_LOTTERY_RESPONSE: Schema = Schema { name: "GetLotteryResponse", doc: doc!("The response of GetLottery."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery", doc: doc!("The lottery's state."), label: NO_LABEL, kind: Kind::Message(&LOTTERY_STATE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "receipt", doc: doc!("The proof of the lottery's state."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetLotteryResponse { fn schema() -> &'static Schema { &GET_LOTTERY_RESPONSE } }
pub(crate) static LIST_LOTTERIES_REQUEST: Schema = Schema { name: "ListLotteriesRequest", doc: doc!("The request of ListLotteries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "page_size", doc: doc!("The maximum number of lotteries to return, at most 100. 0 selects the default of 20."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "page_token", doc: doc!("The next_page_token of the previous response. Leave it empty for the first page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListLotteriesRequest { fn schema() -> &'static Schema { &LIST_LOTTERIES_REQUEST } }
pub(crate) static LOTTERY_SUMMARY: Schema = Schema { name: "LotterySummary", doc: doc!("A lottery in a list."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes: the lottery's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "lottery", doc: doc!("The lottery's state."), label: NO_LABEL, kind: Kind::Message(&LOTTERY_STATE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::LotterySummary { fn schema() -> &'static Schema { &LOTTERY_SUMMARY } }
pub(crate) static LIST_LOTTERIES_RESPONSE: Schema = Schema { name: "ListLotteriesResponse", doc: doc!("The response of ListLotteries."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lotteries", doc: doc!("The lotteries on this page."), label: NO_LABEL, kind: Kind::Message(&LOTTERY_SUMMARY), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_page_token", doc: doc!("The page_token for the next request. Empty on the last page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListLotteriesResponse { fn schema() -> &'static Schema { &LIST_LOTTERIES_RESPONSE } }
pub(crate) static GET_APPLICANT_PROOF_REQUEST: Schema = Schema { name: "GetApplicantProofRequest", doc: doc!("The request of GetApplicantProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes: the lottery's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "serial", doc: doc!("The serial of the applicant's row in the roster."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetApplicantProofRequest { fn schema() -> &'static Schema { &GET_APPLICANT_PROOF_REQUEST } }
pub(crate) static GET_APPLICANT_PROOF_RESPONSE: Schema = Schema { name: "GetApplicantProofResponse", doc: doc!("The response of GetApplicantProof."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "proof", doc: doc!("The proof of the row's result."), label: NO_LABEL, kind: Kind::Message(&APPLICANT_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetApplicantProofResponse { fn schema() -> &'static Schema { &GET_APPLICANT_PROOF_RESPONSE } }
pub(crate) static GET_LOTTERY_RECORD_REQUEST: Schema = Schema { name: "GetLotteryRecordRequest", doc: doc!("The request of GetLotteryRecord."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes: the lottery's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "start_leaf", doc: doc!("The next_leaf of the previous response, or 0 for the first part."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetLotteryRecordRequest { fn schema() -> &'static Schema { &GET_LOTTERY_RECORD_REQUEST } }
pub(crate) static GET_LOTTERY_RECORD_RESPONSE: Schema = Schema { name: "GetLotteryRecordResponse", doc: doc!("The response of GetLotteryRecord."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "record", doc: doc!("A part of the record. Each part has further pages and authors. Only the last part has the other fields."), label: NO_LABEL, kind: Kind::Message(&LOTTERY_FILE), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "next_leaf", doc: doc!("The start_leaf for the next request, or 0 if this is the last part."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::GetLotteryRecordResponse { fn schema() -> &'static Schema { &GET_LOTTERY_RECORD_RESPONSE } }
pub(crate) static LIST_RESULTS_REQUEST: Schema = Schema { name: "ListResultsRequest", doc: doc!("The request of ListResults."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "lottery_id", doc: doc!("32 bytes: the lottery's id."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "tier", doc: doc!("Index of the tier."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "page_size", doc: doc!("The maximum number of serials to return, at most 10,000. 0 selects the default of 1,000."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "page_token", doc: doc!("The next_page_token of the previous response. Leave it empty for the first page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "attempt", doc: doc!("The number of the attempt, which can be a voided attempt. 0 selects the latest attempt."), label: NO_LABEL, kind: Kind::Uint32, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListResultsRequest { fn schema() -> &'static Schema { &LIST_RESULTS_REQUEST } }
pub(crate) static LIST_RESULTS_RESPONSE: Schema = Schema { name: "ListResultsResponse", doc: doc!("The response of ListResults."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "serials", doc: doc!("Serials in order of rank."), label: NO_LABEL, kind: Kind::Uint64, repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "first_rank", doc: doc!("The rank of the first serial on this page."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "next_page_token", doc: doc!("The page_token for the next request. Empty on the last page."), label: NO_LABEL, kind: Kind::String, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ListResultsResponse { fn schema() -> &'static Schema { &LIST_RESULTS_RESPONSE } }
pub(crate) static REPLICA_POSITION: Schema = Schema { name: "ReplicaPosition", doc: doc!("The checkpoint up to which a replica has copied the map and the log."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "height", doc: doc!("The checkpoint's height."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "tree_size", doc: doc!("The number of leaves in the log at that checkpoint."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::ReplicaPosition { fn schema() -> &'static Schema { &REPLICA_POSITION } }
pub(crate) static STREAM_MAP_REQUEST: Schema = Schema { name: "StreamMapRequest", doc: doc!("The request of StreamMap."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "after", doc: doc!("The position that the replica has reached. If absent, the first step copies the whole map."), label: NO_LABEL, kind: Kind::Message(&REPLICA_POSITION), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "known_epoch", doc: doc!("The newest epoch whose members the replica knows."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StreamMapRequest { fn schema() -> &'static Schema { &STREAM_MAP_REQUEST } }
pub(crate) static MAP_PAIR: Schema = Schema { name: "MapPair", doc: doc!("A key-value pair of the map."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "key", doc: doc!("The hashed key, 32 bytes."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "value", doc: doc!("The value. It is never empty."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::MapPair { fn schema() -> &'static Schema { &MAP_PAIR } }
pub(crate) static STREAM_MAP_RESPONSE: Schema = Schema { name: "StreamMapResponse", doc: doc!("One part of a step."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "checkpoint", doc: doc!("The checkpoint that the step leads to. Set only in the first part of a step."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "epoch_changes", doc: doc!("The changes of members that the replica does not know yet. Set only in the first part of a step."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "pairs", doc: doc!("Key-value pairs as of the checkpoint, sorted by key across all parts of the step. A step contains at least the pairs that have changed."), label: NO_LABEL, kind: Kind::Message(&MAP_PAIR), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "leaf_hashes", doc: doc!("The hashes of the log's next leaves, 32 bytes each."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 5, name: "more", doc: doc!("Whether the step has another part."), label: NO_LABEL, kind: Kind::Bool, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 6, name: "last_pair_proof", doc: doc!("The proof of the last pair in this part, if the step copies the whole map. The left siblings in the proof cover all pairs so far, so the replica can verify each part on arrival."), label: NO_LABEL, kind: Kind::Message(&MAP_PROOF), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::StreamMapResponse { fn schema() -> &'static Schema { &STREAM_MAP_RESPONSE } }
pub(crate) static TRUST_FILE: Schema = Schema { name: "TrustFile", doc: doc!("The members of one or more ledgers, with proofs that start at each genesis. `cairn trust export` writes this message as text (RFC 7468) with the label CAIRN TRUST. The gate policy determines which ledgers a gate accepts, and for what."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "ledgers", doc: doc!("The gate's own ledger first, and then the other ledgers, ascending by chain id."), label: NO_LABEL, kind: Kind::Message(&TRUSTED_LEDGER), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "not_after_ms", doc: doc!("Milliseconds since 1970: when the file expires."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "rejections", doc: doc!("Orders that regions of the gate's own ledger do not recognise. Each proof shows an OrderRejectionState in that ledger's map. The proofs are ascending by key, and have no epoch_changes."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 4, name: "recognitions", doc: doc!("Recognitions of other ledgers that the gate follows. Each proof shows a RecognitionState in the map of the gate's own ledger. The proofs are ascending by key, and have no epoch_changes."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: true, ascending: true, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::TrustFile { fn schema() -> &'static Schema { &TRUST_FILE } }
pub(crate) static TRUST_SUPPLEMENT: Schema = Schema { name: "TrustSupplement", doc: doc!("An optional second block of a trust file, with the label CAIRN TRUST SUPPLEMENT."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "recognitions", doc: doc!("The recognitions that the export discovered, as opposed to those that the operator specified. The proofs are ascending by key, and have no epoch_changes."), label: NO_LABEL, kind: Kind::Message(&MAP_RECEIPT), repeated: true, ascending: true, since: 1, choice: false, holds: None },
    Field { tag: 2, name: "lifetime_ms", doc: doc!("The maximum lifetime of this gate's trust files, counted from each file's checkpoint. 0 selects the lifetime of this file."), label: NO_LABEL, kind: Kind::Uint64, repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::TrustSupplement { fn schema() -> &'static Schema { &TRUST_SUPPLEMENT } }
pub(crate) static TRUSTED_LEDGER: Schema = Schema { name: "TrustedLedger", doc: doc!("The members of one ledger, from the genesis to the newest known checkpoint."), label: NO_LABEL, fields: &[
    Field { tag: 1, name: "genesis", doc: doc!("Canonical bytes of the Genesis."), label: NO_LABEL, kind: Kind::Bytes, repeated: false, ascending: false, since: 1, choice: false, holds: Some(&GENESIS) },
    Field { tag: 2, name: "epoch_changes", doc: doc!("One change for each epoch before the checkpoint's epoch, in order."), label: NO_LABEL, kind: Kind::Message(&EPOCH_CHANGE), repeated: true, ascending: false, since: 1, choice: false, holds: None },
    Field { tag: 3, name: "checkpoint", doc: doc!("The newest known certified checkpoint."), label: NO_LABEL, kind: Kind::Message(&CHECKPOINT), repeated: false, ascending: false, since: 1, choice: false, holds: None },
] };
impl Described for crate::v1::TrustedLedger { fn schema() -> &'static Schema { &TRUSTED_LEDGER } }
static MARKS: &[(&str, &str, Mark)] = &[
    ("BodyErasure", "before_ms", Mark::Time),
    ("CheckIn", "observed_at_ms", Mark::Time),
    ("CodeIssue", "valid_until_ms", Mark::Time),
    ("Condition", "name_hash", Mark::Checksum),
    ("LotteryOpen", "beacon_margin_ms", Mark::Duration),
    ("LotteryOpen", "contribution_window_ms", Mark::Duration),
    ("LotteryOpen", "notice_ms", Mark::Duration),
    ("LotteryOpen", "objection_window_ms", Mark::Duration),
    ("LotteryOpen", "redemption_window_ms", Mark::Duration),
    ("Mandate", "max_duration_ms", Mark::Duration),
    ("MembershipRestart", "base_timestamp_ms", Mark::Time),
    ("MembershipRestart", "restarted_at_ms", Mark::Time),
    ("NamedValue", "name_hash", Mark::Checksum),
    ("NamedValue", "padding", Mark::Checksum),
    ("NamedValue", "salt", Mark::Checksum),
    ("Recognition", "not_after_ms", Mark::Time),
    ("Redemption", "signed_at_ms", Mark::Time),
    ("RegionRule", "check_in_delay_ms", Mark::Duration),
    ("RegionRule", "paper_validity_ms", Mark::Duration),
    ("RegionRule", "stations", Mark::Several),
    ("RosterFreeze", "roster_root", Mark::Checksum),
    ("StatusOrder", "changes_root", Mark::Checksum),
    ("StatusOrder", "lapses_at_ms", Mark::Time),
    ("Transaction", "root", Mark::Checksum),
    ("Write", "commitment", Mark::Checksum),
    ("Write", "name_hash", Mark::Checksum),
];
