package cell

// This file has all the words by which columns are judged. Words are separated by spaces, and
// compared without case and punctuation, so a hyphen joins the words of a phrase.

// vocabulary gives the meaning of each word as the value of a cell, and as the name of a flag.
var vocabulary = []struct {
	asValue, asFlag Meaning
	words           string
}{
	{Booked, Booked, `booked posted settled executed complete completed success successful succeeded gebucht
		ausgeführt ausgefuehrt erfolgreich geboekt uitgevoerd geslaagd comptabilisé exécuté réussi completado
		ejecutado contabilizado exitoso eseguito completato contabilizzato concluído efetuado zaksięgowana
		zrealizowana bokförd`},
	// A flag with one of these names may be about a review or a load job.
	{Booked, Approved, `ok done processed paid cleared captured disbursed finished book acsc accc abgeschlossen
		verwerkt voltooid effectué terminé realizado liquidado genomförd`},
	{Approved, Approved, `approved accepted genehmigt goedgekeurd accepté aprobado approvato aprovado`},
	{Unknown, Approved, `authorised authorized`},

	{Pending, Pending, `pending pdng provisional unposted vorgemerkt ausstehend voorlopig in-behandeling
		in-afwachting en-attente pendiente pendente in-attesa oczekująca väntande`},
	{Failed, Failed, `failed fail failure error errored unsuccessful cancelled canceled cancel cancellation canc
		void voided aborted abandoned timeout timed-out insufficient-funds stop-payment fehlgeschlagen fehler
		abgebrochen mislukt fout geannuleerd échoué échec erreur annulé fallido cancelado anulado fallito errore
		annullato falhou erro nieudana anulowana misslyckad`},
	{Failed, Unknown, `deleted`}, // a flag of this name marks a change feed
	{Unknown, Failed, `err nsf`},
	{Refused, Refused, `rejected reject rejection rjct declined decline denied deny denial refused refusal abgelehnt
		abgewiesen ablehnungs geweigerd afgewezen afwijzing rejeté rejet refusé refus rechazado rechazo denegado
		declinado rifiutato respinto rejeitado recusado odrzucona avvisad`},
	{Refused, Doubtful, `blocked`},
	{Reversed, Reversed, `reversed reversal rvsl reverted returned recalled refunded bounced chargeback charged-back
		storno storniert stornierung rückbuchung rueckbuchung zurückgebucht rücklastschrift ruecklastschrift
		gestorneerd teruggeboekt terugboeking extourne annulation retourné devuelto revertido stornato estornado`},
	{Doubtful, Doubtful, `on-hold expired suspended incomplete in-progress queued`},
}

// These words may accompany a word of the vocabulary in a value, as in "payment failed".
const (
	subjectWords  = `payment transaction transfer txn zahlung umsatz betaling paiement`
	negationWords = `not un nicht niet non`
)

// Patterns for column names, which tabular.Fold has normalized. An accented letter is optional,
// since Fold drops it if it is not UTF-8.
const (
	paymentWords = `txn?|trx|trn|trans(ac[ct]i(on|e)|aktions?|fer)?|payment|pmt|wire|sepa|^ach|booking|posting|` +
		`(^|[^u])ntry|settlement|clearing|execution|operation|disbursement|` +
		`buchungs?|zahlungs?|umsatz|boekings?|betaal|paiement`
	// stateWords name a status only after one of paymentWords, since State may be a region.
	stateWords = `state|result|outcome|disposition|e?tat|estado|stato|ergebnis|resulta+t|resultado`
	replyWords = `(acquirer|issuer|processor|gateway|bank)?(response|reply)`

	// A flag's name is a word of the vocabulary, with flagWords and reasonWords or detailWords.
	flagWords   = `txn?|trans|transaction|payment|row|record|version|is|ist|was|has|fla?g|ind|indicator|yn`
	reasonWords = `reason(for)?|rsn|grund|reden|motif(de|du)?|motivo(de)?`
	detailWords = `code|cd|message|msg|desc|description|text|type|at|on|date|time|timestamp|utc|of`
	// returnWords name a flag only with a reason or a code.
	returnWords = `return|\w*rtrinf|rtr|refund|hold|retour|ru?e?ckgabe`

	// otherWords name a person, an account or a procedure, whose status says nothing about the
	// payment.
	otherWords = `acc(oun)?t($|[^ri])|konto|rekening|compte|customer|client|kunde|klant|user|payer|payee|sender|` +
		`receiver|recipient|benefic|debtor|creditor|originator|party|holder|owner|member|employ|marital|civil|famil|` +
		`gender|resid|citizen|immigr|housing|educ|student|loyalty|vip|kyc|[ce]dd|^pep|^sar|login|email|phone|address|` +
		`identity|alert|case|investig|audit|dispute|chargeback|recon|match|report|notif|sync|export|statut(e|ory)|dby$`
	// earlierWords name another payment than that of the row.
	earlierWords = `^(prev(ious)?|prior|last)(txn?|trans|payment)`
	// checkWords name a check, which affects the payment only by refusing it.
	checkWords = `review|screen|sanction|fraud|compliance|risk|monitor|aml|verif|valid|decision|authentic|otp|3ds|cvv|` +
		`cvc|avs|pru?e?f`
	// thingWords name something that has a status of its own, but may also be the payment.
	thingWords = `card|karte|kaart|carte|check|merchant|vendor|supplier|device|loan|mortgage|invoice|deliver|` +
		`ship(p|ment)|fulfil|tax|legal|subscription|mandate|contract|document|refund`

	currencyWords = `currency|ccy|curr|wae?hrung|munt(soort)?|valuta|devise|waluta|moneda|moeda|divisa`
)

// Patterns for transaction kinds, which tabular.Fold has normalized.
const (
	// reversalWords say that a row undoes another, as do the words of the vocabulary for Reversed.
	reversalWords = `reverse|storn|recall|ru?e?ck(last|u?e?berw)|terugboek`
	// refundWords may also name a payment of its own.
	refundWords = `return|refund|cancel|^void|erstattung|ru?e?ckgabe|retour|rembours|devoluci|reembols`
	// ownPaymentWords name a payment of its own, even beside one of those words.
	ownPaymentWords = `(fee|charge|gebu?e?hr|entgelt|kosten|repo|mortgage)s?$|^frais|^returno[fn](capital|inv)|taxre`
)

// wordlikeCodes are currency codes that are also common words or abbreviations.
const wordlikeCodes = `ALL TOP TRY CUP MAD PEN BOB GEL SOS MOP RUB BAM SDD SAR AMD PHP STD CHE ESP DEM SIT XXX`

// removalWords say that an account is no longer a suspect, besides the verdicts of tabular.Clears.
const removalWords = `cleared clearance-date removed removal delisted delisting deleted whitelisted whitelist
	allowlisted allowlist false-positive exonerated dismissed discounted suppressed inactive deactivated revoked
	lifted released expired withdrawn excluded legit legitimate benign not-fraud no-fraud entfernt gelöscht löschung
	löschdatum gestrichen geklärt ausgeräumt entlastet inaktiv aufgehoben verwijderd afgevoerd vrijgegeven inactief
	retiré radié radiation mainlevée supprimé inactif eliminado retirado inactivo`

// listStatusWords are statuses of a listed account, besides the labels that tabular knows.
const listStatusWords = `active escalated filed resolved archived draft frozen dormant low victim witness aktiv
	erledigt opfer actief slachtoffer actif victime`
