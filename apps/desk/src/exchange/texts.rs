//! The texts about drafts that travel through the nodes, and of the inbox.

use crate::ui::messages::messages;

messages! {
    withdraw_draft() "撤回草稿" "Withdraw the draft";
    send_draft_again() "重新发送" "Send it again";
    edit_draft() "修改后重新起草" "Edit it, and draft it again";
    renew_draft() "重新起草" "Renew the draft";
    renew_on_codes_page() "到“健康码”重新起草" "Renew it under \"Health codes\"";
    has_refused() "没有签，原因：" "refused to sign:";
    refused_by(names) "{names}没有签" "Refused by {names}";
    withdrawn_with_ended_key() "撤回所用的正是这份草稿要停用的密钥，它可能已被盗用。签名前请通过其他渠道向该单位核实。" "The draft was withdrawn with the key that it ends, which a thief may hold. Ask that office over another channel before you sign.";
    is_withdrawn() "已撤回" "Withdrawn";
    draft_was_withdrawn() "起草单位已撤回这份草稿。" "The office that drafted this has withdrawn it.";
    own_draft_expired() "草稿已过期。重新起草后内容不变，其他单位须再签一次。" "The draft has expired. A renewed one says the same, and the others sign it again.";
    others_draft_expired() "草稿已过期。起草单位可以重新起草。" "The draft has expired. The office that drafted it can renew it.";
    withdrawal_is_not_delivered() "撤回的消息还没有送出，对方仍可能签名。请打电话告知。" "The withdrawal was not sent, and the others may still sign. Tell them by telephone.";
    draft_was_renewed() "草稿已过期，已经重新起草。" "The draft has expired, and was renewed.";
    open_renewed_draft() "打开新草稿" "Open the new draft";
    draft_is_delivered() "草稿已通过服务器送到对方的收件箱。签名齐全后自动记入账本。" "The nodes have put the draft into their inbox. It is recorded with the last signature.";
    draft_is_not_delivered() "草稿还没有通过服务器送出。请保存草稿，发给对方。" "The draft was not sent through the nodes. Save it, and send them the file.";
    refusal_goes_back() "起草单位会看到这段话。" "The office that drafted this will read it.";
    refusal_is_not_delivered() "原因还没有通过服务器送出。请保存说明，发给起草单位。" "Your reason was not sent through the nodes. Save it, and send it to the office that drafted this.";
    draft_details() "查看草稿，或不签" "Open the draft, or refuse it";
    drafted_by_office(name) "起草单位：{name}" "Drafted by {name}";
    inbox_for_us() "需要您处理的草稿" "Your drafts that need you";
    inbox_tasks() "待办事项" "Tasks";
    inbox_others() "等待其他单位" "Waiting for others";
    inbox_is_empty() "没有待处理的草稿，也没有待办事项。" "No drafts and no tasks are waiting.";
    inbox_is_unknown() "没能从服务器收取，可能还有草稿没有显示。" "The inbox at the nodes could not be read. There may be more drafts.";
    tasks_are_unknown() "没能查到全部待办事项。" "Some tasks could not be looked up.";
    inbox_is_locked(name) "{name}的收件箱还没有打开" "The inbox of {name} is not open";
    inbox_is_locked_hint() "打开以后，草稿会自动送到这里。只要每两周签一次名，就不用再打开。" "Once it is open, drafts arrive by themselves. It stays open as long as you sign something every two weeks.";
    unlock_inbox() "打开收件箱" "Open the inbox";
    card_has_arrived(name) "已收到{name}的名片。" "The card of {name} was added.";
    document_has_arrived(name) "已保存文件 {name}。" "The document {name} was kept.";
    draft_has_arrived() "已收到草稿。" "A draft was added.";
    tags_have_arrived(title) "已收到登记文件，它属于摇号“{title}”。" "A registration file was added. It belongs to the lottery \"{title}\".";
    tags_are_of_other_lottery() "这不是您刚才打开的那次摇号。" "That is not the lottery that you had open.";
    on_the_list() "名单上共有" "On the list";
    locks_list_of(people) "锁定名单，共 {people}" "Lock the list of {people}";
    removes_from_list(people) "更正名单，移除 {people}" "Correct the list, and remove {people}";
    records_unit(number, unit) "{number} 选定 {unit}" "{number} chooses {unit}";
    records_choice_result(number, result) "选房记录：{number} {result}" "{number}: {result}";
    comparison_differs(number) "核对不一致：{number} 处" "Differences found: {number}";
    rows_differ_hint() "账本上的名单与登记单位交来的不一致。查明原因之前，请不要签名。" "The list on the ledger differs from the registrar's. Do not sign before you know why.";
    sign_without_comparison() "我没有核对名单，仍要签名" "I have not compared the list, and sign anyway";
    sign_despite_differences() "我知道名单不一致，仍要签名" "I know that the lists differ, and sign anyway";
    test_file_mark() "测试" "test";
    card_travels() "公证处和登记单位的名片会通过服务器自动送到主办方。也可以保存成文件发送。" "The nodes take the cards of notaries and registrars to organisers. You can also send yours as a file.";
}
