//! The texts of this part, in Chinese and in English.

use crate::ui::messages::messages;

messages! {
    have_a_code(number) "其中 {number} 人已经有本单位发放的有效健康码。再发放，他们各有两个码，改变其中一个不影响另一个。" "{number} of them already have a valid code from this desk. They would each have two, and an order for one leaves the other as it is.";
    no_mandate() "本单位现在没有这项授权，不能发码，也不能改变状态。请联系授权单位。" "Your office has no mandate in force for this, so it can neither issue nor change codes. Ask the granters.";
    id_column_is_found() "一般不用填写：会按列名自动查找。" "Usually left empty: the column is found by its name.";
    lapses_within(days) "黄码和红码必须在 1 到 {days} 天后失效，之后变为绿色。" "Yellow and red must lapse after 1 to {days} days. The codes are green again then.";
    appeal_contact_hint() "单位和电话。持码人的手机上会显示。" "An office and its telephone number. Holders see it on their phones.";

    // Renewals.
    renew_codes() "健康码续期" "Renew codes";
    codes_to_renew() "要续期的健康码" "Codes to renew";
    renew_days() "续期天数" "Renew for how many days";
    renew_days_hint() "从今天算起，到那一天结束为止。" "Counted from today, until the end of that day.";
    effect_of_renewal() "名单上的码改用新的到期时间，其他不变，链接和领取单继续有效。在延长的时间里会是黄码或红码的，不续期。" "The codes get the new end, and nothing else changes: links and sheets stay valid. A code that would be yellow or red in the added time is not renewed.";
    renewal_is_final() "不能撤销：到期时间不能提前。" "It cannot be undone: an end cannot be moved back.";
    codes_renewed(codes) "已续期 {codes} 个健康码。" "Renewed: {codes}.";
    codes_already_valid(codes) "{codes} 个的有效期本来就够长。" "Valid that long already: {codes}.";
    codes_not_renewed(codes) "{codes} 个没有续期，因为在延长的时间里会是黄码或红码。名单里有姓名和可以续期的日期。" "Not renewed: {codes}, because they would be yellow or red in the added time. The list names them, and the day from which they can be renewed.";
    save_not_renewed() "保存未续期的名单" "Save the codes that are not renewed";

    // Acts.
    act_renewed() "健康码续期" "codes renewed";
    act_recognised() "承认其他账本" "ledger recognised";
    act_recognition_revoked() "撤销承认" "recognition ended";
    act_order_rejected() "拒绝赋码决定" "order rejected";
    act_rejection_revoked() "撤回拒绝" "rejection ended";
    rejection_can_be_ended() "从第 7 版账本规则起，可以用一条新的记录撤回。在此之前不能撤销。" "From edition 7 of the rules on, a later entry can end it. Until then, it cannot be undone.";

    // Links and sheets.
    print_code_sheets() "打印领取单" "Print the holders' sheets";
    code_links_hint() "保存的文件中，link 一列是每个人的链接。链接和领取单只能交给本人。" "The column \"link\" of the saved file has each holder's link. Give a link or a sheet only to its holder.";
    code_links_need_page() "在设置中填写查询网址后，可以生成每个人的链接和领取单。" "Enter the address of the public page in the settings to get a link and a sheet for each holder.";
    code_sheets_hint() "每人一页，顺序与名单相同。打开后按 Ctrl+P 打印。" "One page for each holder, in the order of the list. Open them, and press Ctrl+P.";
    code_sheets_from_to(first, last) "第 {first} 至 {last} 张" "Sheets {first} to {last}";

    // What an order does.
    statuses_now() "名单上的码现在的状态" "Status of the listed codes now";
    line_of_list(line) "第 {line} 行" "line {line}";
    order_eases(people) "这个决定会放宽或缩短名单上 {people} 人现有的限制。" "This order would ease or shorten the present restriction of people on the list: {people}.";
    confirming_makes_task() "确认之后才会有剩余天数的待办工作，没有人选入时也是如此。" "The task for the remaining days is made when you confirm, also if nobody is included.";
    eased_are_left_out(people) "{people} 人没有选入，保持现在的状态。" "Left out, so that they keep their status: {people}.";
    eased_are_included(people) "您已选入 {people} 人。" "Included by you: {people}.";
    choose_eased() "确实要改变的，请勾选，再点页面下方的按钮。签名之前，会按新的人数再请您核对一次。" "Tick those whose status is to change all the same, and press the button below. You then check the order again before anything is signed.";
    person() "人员" "Person";
    status_now() "现在" "Now";
    what_follows() "之后" "What follows";
    keeps_status() "没有选入，状态不变。" "Left out, and not changed.";
    then_a_task() "另列一项工作：" "Then a task:";
    status_until() "到" "until";
    stricter_are_included(people) "{people} 人现在会变得更严格，所以已选入。他们原有的限制结束得更晚，剩余的天数会另列为一项工作。" "Included, because the order is stricter for them now: {people}. Their present restriction would have lasted longer, so its remaining days become a task.";
    mandate_forbids_shortening(people) "{people} 人需要另一个赋码决定：他们原有的限制结束得更晚，而本单位的权限不允许缩短。" "People who need an order of their own: {people}. Their present restriction lasts longer, and your mandate does not allow shortening it.";
    longer_order_is_offered() "确认之后，下一页就会给出这个决定，期限到原有的限制结束为止。在它生效之前，他们的状态不变。" "After you confirm, the next page offers that order, which lasts until the present restriction ends. They keep their status until it is in effect.";
    mandate_forbids_easing() "本单位的权限不允许放宽。" "Your mandate does not allow easing it.";
    may_need_no_rest(people) "有 {people} 人现在可能不需要这些天数的限制。" "People who may not need these days now: {people}.";
    was_released() "已通过打卡解除。" "Released by check-ins.";
    was_cleared() "已被后来的决定改为绿码。" "Made green by a later order.";
    appeal_was_granted() "申诉成立。" "An appeal was granted.";
    nobody_is_included() "名单上没有人选入，所以没有签名，也没有改变任何健康码。" "Nobody on the list was included, so nothing was signed, and no code has changed.";
    save_left_out() "保存没有选入的名单" "Save those who were left out";
    only_first_are_shown(people) "只列出了前 {people} 人。" "Only the first {people} are shown.";
    include_all(people) "{people} 人全部选入" "Include all {people}";
    were_left_out(people) "{people} 人没有选入，状态不变：" "Left out, and not changed: {people}.";

    // Follow-ups.
    order_is_missing(status, people) "还没有改为{status}：{people} 人" "Not changed yet: {status} for {people}";
    order_remaining_days(status, people) "补上剩余的天数：{status}，{people} 人" "Order the remaining days: {status} for {people}";
    why_longer_order() "本单位的权限不允许缩短他们原有的限制，所以这个决定要持续到原有的限制结束为止。" "Your mandate does not allow shortening their present restriction, so this order lasts until that one ends.";
    why_rest_of_earlier() "更严格的决定取代了他们原有的限制，但结束得更早。不补上的话，他们会提前变为绿码。" "A stricter order has replaced their earlier restriction, but ends sooner. Without this order, they are free too early.";
    why_rest_of_new() "他们当时有更严格的限制，所以没有选入。那项限制比这个决定结束得更早。" "They were left out because they had a stricter restriction, which ends before this order does.";
    follow_up_is_due_at() "他们现在的状态结束时办理，收件箱届时会提示。预计：" "It is due when their present status ends, and your inbox says so then. Expected:";
    follow_up_needs_mandate() "本单位的权限不允许这个状态或这么长的期限。请通知有这项权限的发码部门。" "Your mandate does not have this status, or not for so long. Tell an authority whose mandate does.";
    dropping_follow_up() "这些人不再得到这项限制，这里也不再提醒。" "These people do not get this restriction, and you are not reminded again.";
    follow_up_is_not_due() "这项工作已经办理，或者现在不需要办理。请刷新本页。" "This task is done already, or is not due now. Reload the page.";

    // Tasks that do not go on.
    codes_have_changed(people) "这个决定不能生效，没有改变任何健康码：起草之后，其中 {people} 人的状态已经变了。" "This order cannot take effect, and has changed no code. People whose status has changed since it was drafted: {people}.";
    draft_again_hint() "请重新起草。会被放宽限制的人不选入，除非您勾选。需要批准的，须重新批准。" "Draft it again. Those whose restriction it would ease are then left out, unless you tick them. If it needs an approval, it needs a new one.";
    draft_order_again() "重新起草" "Draft it again";
    giving_up_is_final() "还没有办的部分不再办理，草稿随之撤回。已经记入账本的不受影响。" "What is left is not done, and a draft is withdrawn. What the ledger has recorded stays.";
    issue_was_given_up(issued, all) "已不再办理。文件中的 {all} 个健康码，已发放 {issued} 个；其余的无效。" "It was given up. {issued} of the {all} codes in the file are issued; any others are not valid.";
    order_is_stuck(order) "不能生效，请重新起草：{order}" "It cannot take effect, draft it again: {order}";
    task_is_unfinished(task) "还没有完成：{task}" "Not finished: {task}";

    // Approvals.
    order_is_approved() "已批准，但健康码还没有改变。请点“继续”。" "It is approved, but no code has changed yet. Choose \"Go on\".";
    order_was_refused() "有单位拒绝批准，健康码没有改变。原因请看草稿。" "An office has refused to approve it, and no code has changed. The draft says why.";
    order_draft_expired() "草稿已过期，健康码没有改变。点“继续”重新起草，再请对方批准。" "The draft has expired, and no code has changed. \"Go on\" drafts it again for a new approval.";
    approved_go_on(order) "已批准，请点继续：{order}" "Approved, go on with it: {order}";
    order_expired_redraft(order) "草稿已过期，请重新起草：{order}" "Expired, draft it again: {order}";
    order_not_in_effect() "健康码还没有改变：发码部门点“继续”之后，赋码决定才生效。" "No code has changed yet. The order takes effect when the issuing authority goes on with it.";
    order_is_in_effect(codes) "赋码决定已生效，改变了 {codes} 个健康码。" "The order is in effect. Codes changed: {codes}.";

    // Appeals.
    file_appeal() "代持码人申诉" "File an appeal for a holder";
    holder_pass() "持码人的通行码" "The holder's pass";
    holder_pass_hint() "用扫描枪扫手机上的通行码或领取单。也可以粘贴健康码。" "Scan the pass on the phone, or the holder's sheet. You can also paste the code.";
    holder_statement() "申诉书" "The holder's statement";
    appeal_is_filed(number) "申诉已记入账本，申诉编号 {number}。持码人的手机上可以看到进展。" "The appeal is recorded with the number {number}. The holder's phone shows how it goes on.";
    find_appeal() "按通行码查找申诉" "Find a holder's appeal";
    find_it() "查找" "Find it";
    appeal_number() "申诉编号" "Number of the appeal";
    filed_by() "受理单位" "Filed by";
    ordered_by() "赋码决定" "Ordered by";
    appeal_is_open() "尚未处理" "not decided yet";
    appeal_is_granted() "申诉成立" "granted";
    appeal_is_rejected() "已驳回" "rejected";
    decide_appeal(number) "处理申诉 {number}" "Decide appeal {number}";
    correct_after_appeal(number) "更正健康码：申诉 {number} 成立" "Correct a code: appeal {number} was granted";
    basis_of_correction(number) "申诉 {number} 成立" "Appeal {number} was granted";
    correction_needs_pass() "这台电脑还不知道是哪个健康码。请扫描持码人的通行码。" "This desk does not know the code yet. Scan the holder's pass.";

    // Regions.
    another_region() "列表里没有的地区" "A region that is not listed";
    name_of_region() "名称" "Its name";
    name_of_region_hint() "这里填写的是另一个地区：差一个字，就与已有的健康码无关。" "This is another region, even if it differs by one letter. Existing codes do not belong to it.";
}
