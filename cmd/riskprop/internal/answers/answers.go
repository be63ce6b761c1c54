// Package answers tells a bank what the scores of its accounts mean: which to look at first, why,
// and what it would not have seen without the others. All of that is computed from the bank's own
// data and the scores.
//
// # scores.csv
//
// It has a line for each account, sorted by rank:
//
//	id                 the account
//	initial_score      before the propagation
//	risk_score         after it; empty if the score is withheld
//	rise               risk_score - initial_score
//	rank               1 is the highest score of the bank; equal scores have equal ranks
//	rank_alone         the rank where all scores of other banks are 0: what the bank sees alone
//	percentile         how many of the bank's scores are lower, in percent
//	part_self          what has stayed of the initial score
//	part_own_bank      what came from other accounts of the bank
//	part_other_banks   the rest, which came from other banks, directly or through accounts of the bank.
//	                   The three parts add up to risk_score
//	foreign_payers     how many accounts at other banks have paid the account, as their banks confirm
//	main_payer_bank    the bank of the account that has paid most
//	main_payer_share   the part of that account in the income, from 0 to 1
//	list               new: the score has at least doubled; known: it has not
//
// Payments that the other bank leaves out or, in protocol 4, lists differently count in no column.
// So rank_alone can differ from the rank of riskprop alone, which cannot know of them.
//
// The columns rise, rank, percentile and list follow from the scores alone. riskprop audit checks
// them, also in old files, so they keep their meaning.
//
// The file names no account of another bank. Programs for tables take some texts for formulas, and
// compute them. So an id that begins with =, +, - or @ has an apostrophe before it.
package answers
